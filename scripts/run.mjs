// Installs the repository's pnpm and its packages, with the Node that releases ship, and then runs the given
// pnpm command. It has no dependencies, because nothing is installed yet.
import './require-node.mjs'
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { release } from 'node:os'
import process from 'node:process'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))

const fail = (reason) => {
  console.error(`scripts/run.mjs: ${reason}`)
  process.exit(1)
}

const system = `${process.platform}-${process.arch}`

if (!/^(?:linux|darwin)-(?:x64|arm64)$/.test(system)) {
  const next = process.platform === 'win32' ? 'Run this in WSL' : 'Use such a machine, with a 64-bit Node'
  fail(`Drover builds on Linux and macOS, on x64 or arm64, but this Node is for ${system}. ${next}.`)
}

/** The other scripts start Linux programs. */
const MACOS_SCRIPTS = ['do:install:cli', 'do:prepare', 'do:format']

if (process.platform === 'darwin') {
  const [command, script = ''] = process.argv.slice(2)
  if (command === 'run' && !MACOS_SCRIPTS.includes(script))
    fail(`npm run ${script.replace(/^do:/, '')} needs Linux, and this is macOS. Run it in a clone on a Linux machine or virtual machine, such as Debian 12.
To install the drover command on this Mac: npm run install:cli`)
  // Darwin 22.6 is the kernel of macOS 13.5.
  const [major, minor] = release().split('.').map(Number)
  if (major * 100 + minor < 2206)
    fail(
      'Drover is built with Node 26, which needs macOS 13.5 or newer. Update macOS, or unpack a CLI archive that was built elsewhere: see docs/guides/install.md',
    )
}

const pnpm = `${root}toolchain/node_modules/@pnpm/exe.${system}/pnpm`
const node = `${root}node_modules/node-${system === 'darwin-arm64' ? 'bin-' : ''}${system}/bin/node`

// Drop the calling npm's variables. Otherwise scripts would run on its Node (npm_node_execpath), and the
// commands below would inherit its options, such as `-g`.
const ofCaller =
  /^npm_(?:(?:node|exec|life|pack|command)|config_(?:global|location|(?:global_|local_)?prefix|include|omit|force|save|dry_run|ignore_scripts|package_lock_only)$)/i
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !ofCaller.test(name)))
env.PATH = `${root}node_modules/.bin:${process.env.PATH}`

const run = (command, args, cwd) => {
  const { status, error } = spawnSync(command, args, { cwd, env, stdio: 'inherit' })
  if (error) fail(`${command}: ${error.message}`)
  if (status !== 0) process.exit(status ?? 1)
}

/** Runs `work` unless the stamp file shows that it already ran on this system with the same inputs. */
const unlessDone = (stamp, inputs, work) => {
  const hash = createHash('sha256').update(system)
  for (const file of inputs) hash.update(`${file}\0`).update(readFileSync(root + file))
  const sum = hash.digest('hex')
  if (existsSync(root + stamp) && readFileSync(root + stamp, 'utf8') === sum) return
  work()
  writeFileSync(root + stamp, sum)
}

// A build needs no development tools. It also skips pnpm's check of the lock file against the registry, which
// `npm test` makes for each commit. The packages' hashes are still verified.
const forBuild = ['--prod', '--trust-lockfile']

// `npm install git+…` builds in a temporary clone. Install only what the build needs there, and leave nothing
// in the home folder.
const isForNpm = /\/_cacache\/tmp\/[^/]+\/$/.test(root)
const forNpm = [...forBuild, '--store-dir=node_modules/.store', '--cache-dir=node_modules/.cache/pnpm']

const manifests = readdirSync(`${root}packages`)
  .map((name) => `packages/${name}/package.json`)
  .filter((file) => existsSync(root + file))
  .sort()

unlessDone('toolchain/node_modules/.stamp', ['toolchain/package.json', 'toolchain/package-lock.json'], () => {
  run('npm', ['ci', '--loglevel=error'], `${root}toolchain`)
  if (!existsSync(pnpm)) fail(`npm ci did not bring ${pnpm}; try again, or look at the log that npm names`)
})

// Installs dependencies from the frozen lock file, unless the command is `install`. Run `node scripts/run.mjs
// install` after changing dependencies, to update the lock file.
if (process.argv[2] !== 'install') {
  // This file means that `npm install` was run here and removed pnpm's packages, so delete the stamp to force
  // a reinstall.
  if (existsSync(`${root}node_modules/.package-lock.json`)) {
    for (const name of ['.package-lock.json', '.stamp', '.stamp-cli'])
      rmSync(`${root}node_modules/${name}`, { force: true })
  }
  const others = ['package.json', 'scripts/package.json', 'test/package.json']
  const inputs = ['pnpm-lock.yaml', 'pnpm-workspace.yaml', ...others, ...manifests]
  // A clone that has the development tools keeps them.
  const isForCli = process.argv[3] === 'do:install:cli' && !existsSync(`${root}node_modules/.bin/vitest`)
  unlessDone(`node_modules/${isForCli ? '.stamp-cli' : '.stamp'}`, inputs, () => {
    run(pnpm, ['install', '--frozen-lockfile', ...(isForNpm ? forNpm : isForCli ? forBuild : [])], root)
    // Check that Node was installed: pnpm ignores a failed download of an optional dependency, and everything
    // would then run on the wrong Node.
    if (!existsSync(node))
      fail(`pnpm install did not bring ${node}; try again, or look at what pnpm said above`)
  })
}

run(pnpm, process.argv.slice(2), root)
