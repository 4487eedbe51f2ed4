// Each worker process preloads this file. The record's `peakRssBytes` is read before the model is sent, so it could miss a copy.
const { readFileSync, writeFileSync } = require('node:fs')
const { isMainThread } = require('node:worker_threads')

if (isMainThread) process.on('exit', () => writeFileSync(`${process.env.PEAKS_FOLDER}/${process.pid}`, readFileSync('/proc/self/status')))
