import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const root = fileURLToPath(new URL('../..', import.meta.url))
const hasActionlint = spawnSync('actionlint', ['-version']).error === undefined
if (!hasActionlint) process.stdout.write("workflows: skipped, because actionlint isn't installed\n")

it.runIf(hasActionlint)('actionlint finds no fault in the GitHub workflows', () => {
  const { status, stdout, stderr } = spawnSync('actionlint', [], { cwd: root, encoding: 'utf8' })
  expect({ status, output: stdout + stderr }).toEqual({ status: 0, output: '' })
})
