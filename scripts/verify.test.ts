import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'

const verify = (...names: readonly string[]) =>
  spawnSync(process.execPath, [`${import.meta.dirname}/verify.ts`, ...names], { encoding: 'utf8' })

it.each([[['typse']], [['shell: c']], [['shell: ci', 'lnit']]])(
  'verify exits with 2, lists the valid checks and runs none when a name is misspelt: %j',
  (names) => {
    expect(verify(...names)).toMatchObject({
      status: 2,
      stdout: '',
      stderr: `verify: there is no pass "${names.at(-1) ?? ''}". Choose from: types, format, lint, shape, shell, generated\n`,
    })
  },
)

it('verify runs only the check that is named on the command line', () => {
  expect(verify('shell: ci').stdout).toMatch(/^verify: shell: ci \w+ \([\d.]+ s\)\n$/)
})

it('verify runs the other groups when some are excluded', () => {
  const { stdout } = verify('!types', '!format', '!lint', '!shape', '!generated')
  expect(new Set(stdout.match(/^verify: \w+/gm))).toEqual(new Set(['verify: shell']))
})
