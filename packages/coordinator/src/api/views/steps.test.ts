import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import type { HostId, Run } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { writeOrder } from '../../store/orders.ts'
import { type RunRow, writeRun } from '../../store/runs.ts'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { runStepsView } from './steps.ts'

const store = useTestDatabase()

it("runStepsView rereads a run's steps from the database only while they may still change", async () => {
  const { db } = store.opened
  const state = emptyFleetState()
  const add = async (id: string, state: Run['state'], orderEndedAt: number | null): Promise<RunRow> => {
    const plan = { id: `fc-${id}`, cluster: id, hash: 'f', bytes: Buffer.from('{}'), created_at: 1 }
    await db
      .insertInto('forecast')
      .values({ ...plan, created_by: 'me', approved_at: 1, approved_by: 'me', json_version: 1 })
      .execute()
    const run = { id, cluster: id, planId: plan.id, attempts: {}, approvedBy: 'me', startedAt: 1 }
    const row: RunRow = { ...run, state, endedAt: state.kind === 'done' ? 2 : null, planned: 1 }
    await writeRun(db, row)
    await writeOrder(db, {
      id: `ord-${id}`,
      run: id,
      request: null,
      cluster: id,
      host: 'h-aaaaaaaaaaaaaaaa' as HostId,
      kind: 'k3s.start',
      actionKey: 'k3s.start@h-aaaaaaaaaaaaaaaa#{}',
      class: 'prepare',
      change: null,
      attempt: 1,
      state: { kind: 'queued' },
      bytes: new Uint8Array([1]),
      signature: new Uint8Array([1]),
      createdAt: 1,
      endedAt: orderEndedAt,
    })
    return row
  }
  const runs = [
    await add('over', { kind: 'done' }, 2),
    await add('late', { kind: 'done' }, null),
    await add('open', { kind: 'running' }, 2),
  ]
  const detailsOf = async (): Promise<readonly unknown[]> => {
    const shown = await runStepsView({ db, state }, runs)
    return runs.map(({ id }) => shown.get(id)?.map(({ attempt }) => attempt))
  }
  expect(await detailsOf()).toEqual([[1], [1], [1]])
  await db.updateTable('orders').set({ attempt: 2 }).execute()
  expect(await detailsOf()).toEqual([[1], [2], [2]])
})

describe('a failed step', () => {
  const fixture = useSite()

  it.each([
    ['order.veto', '`drover retry RUN`'],
    ['etcd.remove', '`drover get members home`'],
    ['k3s.objects', '`drover logs NAME`'],
    ['node.drain', '`drover retry RUN`. To delete these pods anyway, add `--force-drain` with'],
  ] as const)(
    'the remedy of a step that failed with %s has the names that its order knows',
    async (code, command) => {
      fixture.site.hosts[0].script = () => ({ code })
      const id = await fixture.startRun()
      await fixture.until('asking')
      const { context } = fixture.coordinator
      const steps = (await runStepsView(context, [...context.state.runs.values()])).get(id)
      const failed = steps.find((step) => step.code === code)
      expect(failed.remedy).toContain(command.replace('RUN', id).replace('NAME', failed.host))
    },
  )
})
