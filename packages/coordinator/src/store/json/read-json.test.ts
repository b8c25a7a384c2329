import { createHash } from 'node:crypto'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { sql } from 'kysely'
import { expect, it } from 'vitest'
import { parsePlanRow, readPlanRow } from '../plans.ts'
import { loadFleetState } from '../../app/startup/load-state.ts'
import { readClusters } from '../clusters.ts'
import { readEvents } from '../events.ts'
import { readSetting } from '../settings.ts'
import { JSON_VERSION } from './index.ts'

const fixture = useSite()

const run = (statement: string): Promise<unknown> =>
  sql.raw(statement).execute(fixture.coordinator.context.db)

const readAll = async (): Promise<void> => {
  const { db, now, backups } = fixture.coordinator.context
  await loadFleetState(db, now(), backups)
  await readEvents(db, 0, 100)
  await readSetting(db, 'epoch')
}

/** Table, column, a change of its JSON, and how the error describes the result. */
const DAMAGE = [
  ['cluster', 'spec', "json_set(spec, '$.servers.count', 'three')", 'spec, field servers.count'],
  ['cluster', 'spec', "json_remove(spec, '$.snapshots')", 'spec, field snapshots'],
  ['cluster', 'settled', "json_remove(settled, '$.roles')", 'resolved config, field roles'],
  ['run', 'state', `'{"kind":"asking"}'`, 'run state, field said'],
  ['run', 'spent', "'[]'", 'attempts'],
  ['orders', 'state', `'{"kind":"flying"}'`, 'order state, field kind'],
  ['host', 'labels', `'{"role":1}'`, 'labels, field role'],
  [
    'host',
    'inventory',
    "json_set(inventory, '$.sections.hardware', 1)",
    'inventory, field sections.hardware',
  ],
  ['event', 'said', "'null'", 'message'],
  ['setting', 'value', `'"one"'`, 'setting'],
] as const

it('names the table, row and field when stored JSON is invalid', async () => {
  await fixture.startRun()
  await fixture.coordinator.plan()
  await readAll()
  for (const [table, column, damaged, description] of DAMAGE) {
    await run('SAVEPOINT intact')
    await run(`UPDATE ${table} SET ${column} = ${damaged}`)
    const start = `^row [\\w-]+ of table ${table} in the coordinator's database is invalid`
    await expect(readAll()).rejects.toThrow(
      new RegExp(`${start} \\(${description}.*drover-coordinator restore`),
    )
    await run('ROLLBACK TO intact')
    await run('RELEASE intact')
  }
})

it('refuses a row that a newer version wrote', async () => {
  await fixture.startRun()
  await run(`UPDATE cluster SET json_version = ${String(JSON_VERSION + 1)}`)
  await expect(readAll()).rejects.toThrow(/^row home of table cluster .* newer version of Drover/)
})

it('reads a version 1 spec without a schedule as having snapshots disabled', async () => {
  await fixture.startRun()
  await run("UPDATE cluster SET json_version = 1, spec = json_remove(spec, '$.snapshots')")
  expect((await readClusters(fixture.coordinator.context.db)).map(({ spec }) => spec.snapshots)).toEqual([
    false,
  ])
})

it('a plan stored as JSON version 1 is upgraded in memory and can be approved by its original hash', async () => {
  const { db } = fixture.coordinator.context
  const plan = await fixture.forecast()
  const id = String(plan.json['id'])
  const bytes = Buffer.from(String((await readPlanRow(db, id))?.bytes).replace('"snapshots":false,', ''))
  const hash = createHash('sha256').update(bytes).digest('hex')
  expect(hash).not.toBe(plan.json['hash'])
  await db.updateTable('forecast').set({ bytes, hash, json_version: 1 }).execute()
  expect((await fixture.approve({ ...plan, json: { id, hash } })).status).toBe(201)
  const row = await readPlanRow(db, id)
  expect(row).toMatchObject({ bytes, hash, json_version: 1 })
  expect(row && parsePlanRow(row).spec.snapshots).toBe(false)
})

it("a stored plan with a step that has no params is rejected with that step's position", async () => {
  const id = String((await fixture.forecast()).json['id'])
  const row = await readPlanRow(fixture.coordinator.context.db, id)
  const bytes = Buffer.from(String(row?.bytes).replace('"params":', '"other":'))
  expect(() => row && parsePlanRow({ ...row, bytes })).toThrow(
    '(plan, field phases.0.lines.0: expected a step',
  )
})

it.each([
  ['{"cluster":"home"}', 'plan, field spec'],
  ['{"cluster"', 'plan: not JSON'],
  ['\u001f', "plan: it can't be decompressed"],
])(
  'returns an error naming the row when a damaged plan is read or approved (%j)',
  async (text, description) => {
    const plan = await fixture.forecast()
    const id = String(plan.json['id'])
    await fixture.coordinator.context.db
      .updateTable('forecast')
      .set({ bytes: Buffer.from(text) })
      .execute()
    const message = `row ${id} of table forecast in the coordinator's database is invalid (${description}`
    for (const answer of [
      await callApi(fixture.coordinator, `GET /api/v1/forecasts/${id}`, { token: fixture.admin }),
      await fixture.approve(plan),
    ])
      expect([answer.status, answer.json['message']]).toEqual([500, expect.stringContaining(message)])
  },
)
