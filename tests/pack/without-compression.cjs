// Loaded into `npm pack`, which has no option for the level of gzip. Its level 9 takes longer than the build.
const zlib = require('node:zlib')

const { Gzip } = zlib
zlib.Gzip = class extends Gzip {
  constructor(options) {
    super({ ...options, level: 0 })
  }
}
