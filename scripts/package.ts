// `npm run package` builds all release artifacts for both architectures into dist/. With `-- --fast`, it
// builds only the current architecture with fast compression, for tests and the demo.
// `-- --version 1.2.3` labels the build with another version, to try an update.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { bundleAll } from './bundle/bundle.ts'
import { makePackages } from './package/make-packages.ts'
import { nativeArch } from './package/arches.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const out = join(root, 'dist')
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }
const { fast, version } = parseArgs({
  options: {
    fast: { type: 'boolean', default: false },
    version: { type: 'string', default: manifest.version },
  },
}).values
if (!/^\d+\.\d+\.\d+(?:-[\w.]{1,30})?$/.test(version)) {
  console.error(`--version ${version} isn't a version such as 1.2.3`)
  process.exit(2)
}

const { over } = await makePackages({
  places: { root, cache: join(root, 'node_modules/.cache/drover-package') },
  out,
  version,
  arches: fast ? [nativeArch()] : ['amd64', 'arm64'],
  fast,
  programs: await bundleAll(out, version),
  say: (line) => console.log(line),
})
if (over.length > 0) {
  console.error(`too large: ${over.join(', ')}`)
  process.exitCode = 1
}
