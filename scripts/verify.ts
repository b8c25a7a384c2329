// Runs and times all static checks, and exits with 1 if any failed. Arguments select individual passes: `npm
// run verify -- types lint`, and `!shell` selects all other groups.
import { spawnSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))
const node = process.execPath

/** Commands by name. The part of a name before the colon selects the whole group. */
const PASSES: Readonly<Record<string, readonly [string, ...string[]]>> = {
  // Type-checks each package's sources against what it may import. Tests are only linted.
  types: ['tsc', '-b', ...globSync('packages/*/tsconfig.src.json', { cwd: root })],
  format: ['oxfmt', '--check', '.'],
  lint: ['oxlint', '--deny-warnings'],
  shape: [node, 'scripts/check-shape.ts'],
  'shell: agent installer': ['shellcheck', 'deploy/install.sh'],
  'shell: coordinator installer': ['shellcheck', 'deploy/install-coordinator.sh'],
  'shell: commands of an installation by npm': [
    'shellcheck',
    'deploy/launcher.sh',
    'deploy/npm/drover',
    'deploy/npm/drover-coordinator',
  ],
  'shell: OpenTofu module': ['shellcheck', 'deploy/opentofu/apply-spec.sh'],
  'shell: commands of the deb and rpm': [
    'shellcheck',
    'deploy/packages/drover',
    'deploy/packages/drover-coordinator',
  ],
  'shell: ci': ['shellcheck', '.ci/run'],
  generated: [node, 'scripts/generate-all.ts', '--check'],
}

const env = {
  // Makes Go collect garbage less often. The compiler and the linter are Go programs that keep most of what
  // they allocate.
  GOGC: '300',
  // Use one thread, because the linter starts a type checker for each thread, and each checker infers the zod
  // schemas again.
  GOMAXPROCS: '1',
  NODE_COMPILE_CACHE: `${root}node_modules/.cache/node-compile`,
  ...process.env,
}

const groupOf = (name: string): string => name.replace(/:.*/, '')
const groups = [...new Set(Object.keys(PASSES).map(groupOf))]
const named = process.argv.slice(2).filter((name) => !groups.some((group) => name === `!${group}`))
const wanted = named.length > 0 ? named : groups.filter((group) => !process.argv.includes(`!${group}`))

const unknown = wanted.find((name) => !groups.includes(name) && !Object.hasOwn(PASSES, name))
if (unknown !== undefined) {
  console.error(`verify: there is no pass "${unknown}". Choose from: ${groups.join(', ')}`)
  process.exit(2)
}

for (const [name, [command, ...args]] of Object.entries(PASSES)) {
  if (!wanted.includes(name) && !wanted.includes(groupOf(name))) continue
  const began = performance.now()
  const { status, error } = spawnSync(command, args, { cwd: root, env, stdio: 'inherit' })
  if (error !== undefined) console.error(`verify: ${command}: ${error.message}`)
  const seconds = ((performance.now() - began) / 1000).toFixed(1)
  console.log(`verify: ${name} ${status === 0 ? 'ok' : 'FAILED'} (${seconds} s)`)
  if (status !== 0) process.exitCode = 1
}
