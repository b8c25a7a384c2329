// Builds dist/npm. npm runs this before packing the repository, for `npm pack` and `npm install git+…`.
import './require-node.mjs'
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, lstatSync, realpathSync, rmSync } from 'node:fs'
import process from 'node:process'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))

/** True in the temporary clone that npm creates for an installation. */
const isClone = /\/_cacache\/tmp\/[^/]+\/$/.test(root)

/**
 * Works around an npm bug (9.4 to 11, https://github.com/npm/cli/issues/6984). `npm install -g git+…`
 * prepares its clone with another global install, which leaves a symlink to the clone at the install
 * location, so the package would be written into the clone and deleted with it. This replaces the symlink
 * with a folder that contains the commands that npm links next.
 */
const takeLinkBack = () => {
  const installed = `${process.env.npm_config_global_prefix}/lib/node_modules/drover`
  if (!lstatSync(installed, { throwIfNoEntry: false })?.isSymbolicLink()) return
  if (`${realpathSync(installed)}/` !== realpathSync(root) + '/') return
  rmSync(installed)
  cpSync(`${root}deploy/npm`, `${installed}/deploy/npm`, { recursive: true })
}

const build = () => {
  console.log(
    'Drover is built from its sources: that fetches pnpm, Node 26 and some packages from the npm registry, and libatomic from Debian.',
  )
  const { status } = spawnSync(process.execPath, [`${root}scripts/run.mjs`, 'run', 'do:prepare'], {
    stdio: 'inherit',
  })
  if (status === 0) return
  console.error(
    'Drover could not be built: what failed stands above. It needs the npm registry, a Debian mirror, 1 GB of room and some minutes.',
  )
  process.exit(1)
}

if (!isClone) build()
else {
  // Builds only once, because npm calls this script twice. The tools are deleted afterwards, because npm
  // would exit before it had finished deleting a large clone.
  if (!existsSync(`${root}dist/npm`)) {
    build()
    for (const tools of ['node_modules', 'toolchain/node_modules']) rmSync(root + tools, { recursive: true })
  }
  takeLinkBack()
}
