// The first import of each entry point. It is plain JavaScript, so that an old Node gets this far.
import process from 'node:process'

if (Number.parseInt(process.versions.node) < 26) {
  console.error(
    `Drover needs Node.js 26 or newer, but ${process.execPath} is ${process.version}. Install it from https://nodejs.org`,
  )
  process.exit(1)
}
