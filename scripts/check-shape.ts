// Checks the order of each package's folders, and the constructs that the project bans. Prints each
// violation, and exits with 1 if there is one.
import { globSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { findLayerViolations, LAYERS } from './shape/layers.ts'
import { scanFile } from './shape/scan-file.ts'

const root = fileURLToPath(new URL('..', import.meta.url))

const files = globSync('{packages,test,scripts,bench,deploy}/**/*.{ts,tsx}', {
  cwd: root,
  exclude: ['**/node_modules', '**/dist', 'test/fixtures', '**/*.d.ts'],
})
  .sort()
  .map((path) => scanFile(path, readFileSync(root + path, 'utf8')))
const sources = files.filter(({ path }) => /^packages\/[^/]+\/src\//.test(path) && !path.endsWith('.test.ts'))

const violations = [
  ...Object.entries(LAYERS).flatMap(([folder, layers]) => findLayerViolations(folder, layers, sources)),
  ...files.flatMap(({ path, banned }) =>
    banned.map(({ what, line }) => `${path}:${String(line)} uses ${what}, which is banned`),
  ),
]
for (const violation of violations) console.log(violation)
if (violations.length > 0) process.exitCode = 1
