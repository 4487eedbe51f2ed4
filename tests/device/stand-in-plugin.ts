import { execFileSync } from 'node:child_process'
import { join } from 'node:path'

/** Builds a library that only reports a version of the PJRT interface. @returns its file */
export function standInPlugin(folder: string, major: number, minor: number): string {
  const file = join(folder, `plugin-${major}.${minor}.so`)
  const input = `static int table[10] = { [8] = ${major}, ${minor} }; void *GetPjrtApi(void) { return table; }`
  execFileSync('cc', ['-shared', '-fPIC', '-x', 'c', '-o', file, '-'], { input })
  return file
}

/** The error functions have the positions 0 to 2 in the table, `compile` has 20 and `execute` 55. */
const proxy = `#define _GNU_SOURCE
#include <dlfcn.h>
#include <string.h>
typedef void *(*Entry)(void **fields);
static Entry table[512], *real;
static char message[] = MESSAGE;
static int executed;
static void *destroy(void **f) { return f[2] == message ? 0 : real[0](f); }
static void *describe(void **f) { if (f[2] != message) return real[1](f); f[3] = message; f[4] = (void *)strlen(message); return 0; }
static void *code(void **f) { return f[2] == message ? 0 : real[2](f); }
static void *compile(void **f) { return *FLAG && memmem(f[4], (size_t)f[5], FLAG, strlen(FLAG)) ? message : real[20](f); }
static void *execute(void **f) { return ++executed > RUNS ? message : real[55](f); }
void *GetPjrtApi(void) {
  Entry *given = ((Entry *(*)(void))dlsym(dlopen(PLUGIN, RTLD_NOW), "GetPjrtApi"))();
  memcpy(table, given, (size_t)given[0]);
  real = given + 5;
  ((int *)table)[9] = 999;
  table[5] = destroy, table[6] = describe, table[7] = code, table[25] = compile, table[60] = execute;
  return table;
}`

/**
 * Builds a plugin of the interface 0.999 that passes all calls on to a real one. It fails with `message` after `runs` runs of programs, or
 * if it should compile with `flag`. @returns its file
 */
export function failingPlugin(file: string, plugin: string, message: string, { runs = 1e9, flag = '' }): string {
  const defines = Object.entries({ PLUGIN: plugin, MESSAGE: message, RUNS: runs, FLAG: flag })
  const flags = defines.map(([name, value]) => `-D${name}=${JSON.stringify(value)}`)
  execFileSync('cc', ['-shared', '-fPIC', ...flags, '-x', 'c', '-o', file, '-'], { input: proxy })
  return file
}

/**
 * Builds a plugin that adds streams and NCCL to a real one.
 * @param traits - `SPOILS` gives wrong results, and with `ONE_GPU` all workers share one device
 * @returns its file
 */
export function pluginWithNccl(file: string, plugin: string, ...traits: ('SPOILS' | 'ONE_GPU')[]): string {
  const flags = [`PLUGIN=${JSON.stringify(plugin)}`, ...traits].map((each) => `-D${each}`)
  execFileSync('cc', ['-shared', '-fPIC', '-O1', ...flags, '-o', file, join(import.meta.dirname, 'stand-in-nccl.c')])
  return file
}
