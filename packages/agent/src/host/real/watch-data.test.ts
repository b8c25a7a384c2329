import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { watchData } from './watch-data.ts'

const writeAt = (position: number) => (file: string) => {
  const descriptor = fs.openSync(file, 'r+')
  fs.writeSync(descriptor, 'new', position)
  fs.closeSync(descriptor)
}

it.each([
  ['nothing', () => undefined, null],
  ['an append', (file: string) => fs.appendFileSync(file, 'more'), 'extended'],
  ['a write right after its data', writeAt(1_500_000), 'extended'],
  ['a write into its hole', writeAt(2_000_000), 'extended'],
  ['a write over its data', writeAt(1_400_000), 'overwritten'],
  ['a truncation', (file: string) => fs.truncateSync(file, 1_100_000), 'overwritten'],
  ['a removal', (file: string) => fs.rmSync(file), 'removed'],
  [
    'a link in the place of its folder',
    (file: string) => {
      fs.renameSync(join(file, '..'), join(file, '../../moved'))
      fs.symlinkSync('moved', join(file, '..'))
    },
    'removed',
  ],
])('a watched file after %s', async (_title, change, expected) => {
  const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'drover-watch-')))
  onTestFinished(() => fs.rmSync(root, { recursive: true }))
  fs.mkdirSync(`${root}/a`)
  fs.writeFileSync(`${root}/a/file`, Buffer.alloc(1_500_000, 'data'))
  fs.truncateSync(`${root}/a/file`, 3_000_000)
  const check = await watchData(root, 'a/file', false)
  // File times are coarse.
  await delay(20)
  change(`${root}/a/file`)
  expect(await check()).toBe(expected)
})
