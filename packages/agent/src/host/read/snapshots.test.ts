import { rmSync, writeFileSync } from 'node:fs'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt } from '@drover/test/contracts/step/step-case.ts'
import { expect, it } from 'vitest'
import { readAllSnapshots, readSnapshots } from './snapshots.ts'

const fresh = createPreparedHostFactory()

it.each<[string, (file: string) => void]>([
  ['missing', (file) => rmSync(file)],
  ['truncated', (file) => writeFileSync(file, 'x')],
])(
  "a snapshot whose data file is %s isn't reported, and counts as degraded when pruning",
  async (_what, damage) => {
    const root = await fresh('snapshot.delete')
    damage(`${root}/var/lib/drover/snapshots/first/state.db`)
    expect((await readSnapshots(fakeHostAt(root))).map(({ name }) => name)).toEqual(['older'])
    expect(
      (await readAllSnapshots(fakeHostAt(root))).map(({ name, grade }) => `${name} ${grade}`).toSorted(),
    ).toEqual(['first degraded', 'older consistent'])
  },
)
