import { describe, expect, it, onTestFinished } from 'vitest'
import { formatMessage } from '@drover/protocol'
import type { RolloutPlan, RolloutResponse } from '@drover/protocol/rollouts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import {
  A_CHANGE,
  edgeSpecOf,
  ManyClusters,
  rolloutIdIn,
} from '@drover/test/kit/coordinator/many-clusters.ts'
import { runRolloutStory } from '@drover/test/kit/coordinator/rollout-story.ts'
import { enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { failing } from '@drover/test/kit/coordinator/use-health.ts'
import { mapItems } from '../../core/rollouts/rollout.ts'
import { rolloutAlertsOf } from '../../health/notify/send-alerts.ts'
import { readEvents } from '../../store/events.ts'
import { deleteExpiredRows } from '../../clusters/prune-history.ts'
import { updateRollout } from './save-rollout.ts'

const DAY_MS = 86_400_000
const NO_WAIT = ['--wave-wait', '0'] as const

const clusters = async (count: number, change = A_CHANGE): Promise<ManyClusters> => {
  const fleet = await ManyClusters.create(count)
  onTestFinished(() => fleet.coordinator.remove())
  fleet.writeSpecs(change)
  return fleet
}

const outcomeOf = async (fleet: ManyClusters, id: string): Promise<readonly string[]> =>
  (await fleet.read(id)).items.map(({ state, message }) =>
    message === null ? state : `${state}: ${formatMessage(message)}`,
  )

it('a rollout stops at a bad cluster, postpones an offline one, and survives restarts', async () => {
  const fleet = await clusters(7)
  await runRolloutStory(fleet, { bad: 'edge-5', offline: ['edge-1'], waveSize: 2 })
  expect(fleet.coordinator.context.state.rollouts.size).toBe(0)
})

describe('the summary', () => {
  it('groups equal changes, names unhealthy and offline clusters, and changes nothing', async () => {
    const fleet = await clusters(5)
    fleet.write('edge-4.yaml', edgeSpecOf('edge-4', 'options: { kubelet-arg: [max-pods=50] }\n'))
    fleet.write('edge-5.yaml', edgeSpecOf('edge-5'))
    fleet.site('edge-2').host.health = { dns: failing('DNSNotAnswering', '10.43.0.10') }
    await fleet.disconnect('edge-1')
    await fleet.step()
    const planned = await fleet.cli(['plan', '-f', fleet.folder])
    const id = rolloutIdIn(planned)
    expect(planned.out.replaceAll(id, 'ID')).toMatchInlineSnapshot(`
      "Rollout ID: 4 of 5 clusters to change

      3 clusters: edge-1, edge-2, edge-3
        restarts k3s on 1 host; changes options (6 steps; k3s restarts or stops on 3 hosts)
          options:
        +   kubelet-arg:
        +     - max-pods=200

      1 cluster: edge-4
        restarts k3s on 1 host; changes options (2 steps; k3s restarts or stops on 1 host)
          options:
        +   kubelet-arg:
        +     - max-pods=50

      Unchanged: edge-5

      Postponed until they can be changed, and planned from their last reports:
        edge-1: unreachable: edge-1-host

      Already unhealthy; they go last, and only a new fault stops the rollout:
        edge-2: Cluster DNS at 10.43.0.10 doesn't answer edge-2-host

      Warnings:
        edge-1: the API is unavailable while k3s restarts on edge-1-host
          and the like for edge-2, edge-3, edge-4

      Canary: edge-3. Then waves of 1, with 2 min of waiting between them.
      One cluster's plan: drover rollout plan ID edge-3

      Approve it with: drover rollout approve ID
      "
    `)
    expect((await fleet.cli(['rollout', 'plan', id, 'edge-4'])).out).toContain('max-pods=50')
    await fleet.step()
    expect([fleet.restarted(), (await fleet.cli(['rollout', 'status', id])).code]).toEqual([[], 3])
    const offlineCanary = await fleet.apply('--canary', 'edge-1')
    expect([offlineCanary.code, offlineCanary.out]).toEqual([
      3,
      expect.stringContaining('the canary edge-1 is offline'),
    ])

    await fleet.cli([
      'apply',
      '-f',
      fleet.write('edge-3.yaml', edgeSpecOf('edge-3', 'upgrade: { window: Sat 02:00-05:00 }\n')),
      '-y',
    ])
    expect(await fleet.cli(['rollout', 'approve', id])).toMatchObject({
      code: 3,
      err: expect.stringContaining('the spec of edge-3 has changed since this rollout was planned') as string,
    })
  })

  it('two new clusters whose selectors choose one host are an error', async () => {
    const fleet = await ManyClusters.enrol(2)
    onTestFinished(() => fleet.coordinator.remove())
    for (const { name } of fleet.sites)
      fleet.write(`${name}.yaml`, edgeSpecOf(name).replace(/\{ names.*/, '{ count: 1 }'))
    const planned = await fleet.apply()
    expect(planned.out).toMatch(
      /edge-2.yaml: error: cluster edge-1 \(edge-1.yaml\) wants the host edge-\d-host too/,
    )
    expect([planned.code, fleet.coordinator.context.state.rollouts.size]).toEqual([3, 0])
  })
})

describe("a cluster's turn", () => {
  it('a failed run stops the rollout with an event and an alert, and resuming retries the run', async () => {
    const fleet = await clusters(2)
    const { host } = fleet.site('edge-1')
    host.script = ({ kind }) => (kind === 'k3s.start' ? { code: 'k3s.rolled-back' } : null)
    const stopped = await fleet.apply(...NO_WAIT, '--wait')
    const id = rolloutIdIn(stopped)
    const { db, state } = fleet.coordinator.context
    expect([stopped.code, stopped.err]).toEqual([
      1,
      expect.stringContaining('stopped at edge-1: its run has stopped'),
    ])
    expect((await readEvents(db, 0, 1000)).at(-1)).toMatchObject({
      cluster: 'edge-1',
      said: { code: 'rollout.stopped' },
    })
    expect([null, 'edge-1', 'edge-2'].map((cluster) => rolloutAlertsOf(state, cluster).length)).toEqual([
      1, 1, 0,
    ])
    expect((await fleet.cli(['status'])).out).toContain(`rollout ${id} has stopped`)
    host.script = () => null
    expect(await fleet.cli(['rollout', 'resume', id, '--wait'])).toMatchObject({ code: 0 })
    expect([await outcomeOf(fleet, id), rolloutAlertsOf(state, null)]).toEqual([['done', 'done'], []])
  })

  it('a run that began just before a crash is found again, and not started twice', async () => {
    const fleet = await clusters(1)
    const id = rolloutIdIn(await fleet.apply())
    const { items } = await fleet.until(id, (rollout) => rollout.items[0]?.state === 'running')
    await updateRollout(fleet.coordinator.context, id, (rollout) =>
      mapItems(rollout, (item) => ({ ...item, state: 'starting', run: null })),
    )
    await fleet.restart()
    const done = await fleet.until(id, ({ state }) => state === 'done')
    expect([done.items[0], fleet.restarted()]).toMatchObject([
      { state: 'done', run: items[0]?.run },
      ['edge-1'],
    ])
  })

  it.each(['online', 'offline'])(
    "a cluster that was %s and now needs a step that wasn't shown isn't changed",
    async (was) => {
      const fleet = await clusters(1)
      if (was === 'offline') await fleet.disconnect('edge-1')
      const id = rolloutIdIn(await fleet.apply())
      const { host } = fleet.site('edge-1')
      host.facts = { ...host.facts, binary: null }
      await fleet.connect('edge-1')
      await fleet.until(id, ({ state }) => state === 'stopped')
      const { err } = await fleet.cli(['rollout', 'status'])
      expect(err).toContain('it now needs more than was approved: install k3s')
      expect([err, host.ledger]).toEqual([expect.stringContaining('drover plan -f edge-1.yaml'), []])
    },
  )

  it('a matching host that is enrolled after the approval stays out of the cluster', async () => {
    const fleet = await clusters(1, `${A_CHANGE}agents: { select: { role: worker } }\n`)
    const id = rolloutIdIn(await fleet.apply())
    const late = makeScriptedHost({ name: 'late', ip: '10.0.9.9', labels: { role: 'worker' } })
    await enrolHost(fleet.coordinator, late)
    await fleet.until(id, ({ state }) => state !== 'running')
    const roles = fleet.coordinator.context.state.clusters.get('edge-1')?.resolved.roles
    expect([await outcomeOf(fleet, id), Object.values(roles ?? {})]).toEqual([['done'], ['server']])
  })

  it('an upgrade starts only inside its window, and other clusters go ahead', async () => {
    const fleet = await clusters(2)
    const upgrade = (name: string, more = ''): string =>
      edgeSpecOf(name, more).replace('v1.36.2', 'v1.36.3').replace('a'.repeat(64), 'b'.repeat(64))
    fleet.write('edge-1.yaml', upgrade('edge-1', 'upgrade: { window: Sat 02:00-05:00 }\n'))
    fleet.write('edge-2.yaml', upgrade('edge-2'))
    const id = rolloutIdIn(await fleet.apply(...NO_WAIT))
    await fleet.until(id, ({ items }) => items[1]?.state === 'done')
    await fleet.step(3_600_000)
    expect(await outcomeOf(fleet, id)).toEqual([
      'pending: waiting for its maintenance window (Sat 02:00-05:00, UTC)',
      'done',
    ])
    await fleet.step(Date.UTC(2026, 4, 30, 2) - fleet.coordinator.clock.now())
    await fleet.until(id, ({ state }) => state !== 'running')
    expect([await outcomeOf(fleet, id), fleet.restarted()]).toEqual([
      ['done', 'done'],
      ['edge-1', 'edge-2'],
    ])
  })
})

describe('a postponed cluster', () => {
  it('loses its change to a newer spec, whether applied by itself or in a folder that reverts it', async () => {
    const fleet = await clusters(2)
    for (const { name } of fleet.sites) await fleet.disconnect(name)
    const id = rolloutIdIn(await fleet.apply('--wait'))
    fleet.writeSpecs()
    const unchanged = await fleet.cli(['plan', '-f', `${fleet.folder}/edge-2.yaml`])
    expect(unchanged.out).toContain(`drover rollout skip ${id} edge-2`)
    const newer = fleet.write('edge-1.yaml', edgeSpecOf('edge-1', 'upgrade: { window: Sat 02:00-05:00 }\n'))
    await fleet.cli(['apply', '-f', newer, '--yes'])
    await fleet.step()
    const revert = await fleet.apply()
    expect(revert.out).toContain(`This replaces the postponed rollout ${id} for edge-2.`)
    for (const { name } of fleet.sites) await fleet.connect(name)
    await fleet.until(id, ({ state }) => state === 'done')
    expect([await outcomeOf(fleet, id), fleet.restarted()]).toEqual([
      [
        'skipped: a newer spec was applied to it',
        `skipped: rollout ${rolloutIdIn(revert)} has a newer spec for it`,
      ],
      [],
    ])
  })

  it('keeps its plan for months, while ended and unapproved rollouts are pruned', async () => {
    const fleet = await clusters(1)
    await fleet.disconnect('edge-1')
    const id = rolloutIdIn(await fleet.apply('--wait'))
    await fleet.apply('--dry-run')
    const { context, clock } = fleet.coordinator
    clock.advance(91 * DAY_MS)
    await deleteExpiredRows(context, { pause: 0 })
    expect(await context.db.selectFrom('rollout_item').select('rollout_id').execute()).toEqual([
      { rollout_id: id },
    ])
    await fleet.connect('edge-1')
    await fleet.until(id, ({ endedAt, state }) => endedAt !== null || state === 'stopped')
    expect(await outcomeOf(fleet, id)).toEqual(['done'])
  })
})

describe('access', () => {
  it('a token for one cluster sees only its part of a rollout, and controls only its own rollouts', async () => {
    const fleet = await clusters(2)
    const token = await fleet.coordinator.token('operator', { cluster: 'edge-2' })
    expect(await fleet.cli(['apply', '-f', fleet.folder, '-y'], token)).toMatchObject({
      code: 3,
      err: expect.stringContaining(
        'only for cluster edge-2, and edge-1.yaml is the spec of cluster edge-1',
      ) as string,
    })
    fleet.site('edge-1').host.script = () => ({ code: 'k3s.rolled-back' })
    const id = rolloutIdIn(await fleet.apply('--canary', 'edge-1', '--wait'))
    for (const argv of [
      ['get', 'rollouts'],
      ['rollout', 'status', id],
      ['rollout', 'plan', id],
    ]) {
      const { out, err } = await fleet.cli([...argv, '-o', 'json'], token)
      expect([out.includes(id), `${out}${err}`.includes('edge-1')]).toEqual([true, false])
    }
    for (const verb of ['pause', 'resume', 'cancel'])
      expect(await fleet.cli(['rollout', verb, id], token)).toMatchObject({ code: 3 })
    fleet.write('edge-1.yaml', 'not: a spec')
    const own = await fleet.cli(['apply', '-f', fleet.folder, '-y', '--wait', '-o', 'json'], token)
    expect((JSON.parse(own.out) as { rollout: RolloutResponse }).rollout.state).toBe('done')
  })

  it("a rollout's creator can't swap a spec between its review and its approval", async () => {
    const fleet = await clusters(1)
    const token = await fleet.coordinator.token('operator')
    const id = rolloutIdIn(await fleet.cli(['plan', '-f', fleet.folder], token))
    const reviewed = await fleet.cli(['rollout', 'plan', id])
    const spec = edgeSpecOf('edge-1', 'options: { kube-apiserver-arg: [authorization-mode=AlwaysAllow] }\n')
    const { status } = await callApi(fleet.coordinator, `POST /api/v1/rollouts/${id}/specs`, {
      token,
      body: { specs: [{ cluster: 'edge-1', file: `${fleet.folder}/edge-1.yaml`, spec }] },
    })
    expect([status < 300, await fleet.cli(['rollout', 'plan', id])]).toEqual([true, reviewed])
  })

  it('only an admin can approve or resume a rollout with an admin-only change', async () => {
    const fleet = await clusters(1, 'options: { kube-apiserver-arg: [authorization-mode=AlwaysAllow] }\n')
    const operator = await fleet.coordinator.token('operator')
    const { id, adminOnly } = JSON.parse(
      (await fleet.cli(['plan', '-f', fleet.folder, '-o', 'json'], operator)).out,
    ) as RolloutPlan
    expect(adminOnly).toMatchObject([{ cluster: 'edge-1' }])
    const codeOf = async (verb: string, token: string): Promise<number> =>
      (await fleet.cli(['rollout', verb, id], token)).code
    expect([
      await codeOf('approve', operator),
      await codeOf('approve', fleet.admin),
      await codeOf('approve', fleet.admin),
      await codeOf('pause', operator),
      await codeOf('resume', operator),
      await codeOf('cancel', operator),
    ]).toEqual([3, 0, 3, 0, 3, 0])
    await fleet.until(id, ({ endedAt }) => endedAt !== null)
    expect(fleet.restarted()).toEqual([])
  })
})
