import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { SLOWEST_TEST_FILES } from './longest-first.ts'
import {
  findSlowTestFiles,
  OLDEST_FILES,
  RELEASE_GATE,
  SLOW_TEST_GROUPS,
  TEST_FILES_RUN_ALONE,
} from './slow-parts.ts'

const root = join(import.meta.dirname, '../..')

it('each slow test file is in exactly one group, and no group is empty', () => {
  const parts = Object.values(SLOW_TEST_GROUPS).map(findSlowTestFiles)
  expect(parts.flat().toSorted()).toEqual(findSlowTestFiles(['**/*']))
  expect(parts.filter((files) => files.length === 0)).toEqual([])
})

it('every test file that is listed to run first, alone or in the release gate exists', () => {
  const gate = RELEASE_GATE.flatMap(({ files }) => files).filter((file) => file !== OLDEST_FILES)
  expect(
    [...SLOWEST_TEST_FILES, ...TEST_FILES_RUN_ALONE, ...gate].filter((path) => !existsSync(join(root, path))),
  ).toEqual([])
})

it('`test:slow` with an unknown group exits with 2, lists the groups and runs nothing', () => {
  const args = [join(root, 'scripts/test-slow.ts'), 'tools', 'hA']
  expect(spawnSync(process.execPath, args, { encoding: 'utf8' })).toMatchObject({
    status: 2,
    stdout: '',
    stderr: `test:slow: there is no part "hA". Choose from: ${Object.keys(SLOW_TEST_GROUPS).join(', ')}\n`,
  })
})
