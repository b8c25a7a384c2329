import { expect } from 'vitest'
import { A_CHANGE, type ManyClusters, rolloutIdIn } from './many-clusters.ts'
import { failing } from './use-health.ts'

/** `bad` loses its DNS with the change. It must not be in the first two waves, nor in the last. */
export type RolloutStory = {
  readonly bad: string
  readonly offline: readonly string[]
  readonly waveSize: number
}

const breakOnRestart = (fleet: ManyClusters, name: string): void => {
  const { host } = fleet.site(name)
  host.script = ({ kind }) => {
    if (kind === 'k3s.start') host.health = { dns: failing('DNSNotAnswering', '10.43.0.10') }
    return null
  }
}

/**
 * Rolls one change over a fleet with a bad cluster and some offline ones, and restarts the coordinator in the
 * middle of a wave and while the rollout is stopped. Checks that each cluster's k3s restarts exactly once.
 */
export const runRolloutStory = async (
  fleet: ManyClusters,
  { bad, offline, waveSize }: RolloutStory,
): Promise<void> => {
  const all = fleet.sites.map(({ name }) => name)
  const online = all.filter((name) => !offline.includes(name))
  for (const name of offline) await fleet.disconnect(name)
  breakOnRestart(fleet, bad)
  fleet.writeSpecs(A_CHANGE)

  const applied = await fleet.apply('--wave-size', String(waveSize), '--wave-wait', '30s')
  expect(applied).toMatchObject({ code: 0 })
  expect(applied.out).toContain(`\n${String(all.length)} clusters: edge-1`)
  expect(applied.out).toContain(`Canary: ${String(online[0])}.`)
  const id = rolloutIdIn(applied)

  await fleet.until(id, ({ wave }) => wave === 2)
  expect(fleet.restarted()).toEqual(online.slice(0, 1))
  await fleet.step()
  await fleet.restart()

  const stopped = await fleet.cli(['rollout', 'status', id, '--wait'])
  expect(stopped.code).toBe(1)
  expect(stopped.err).toContain(`stopped at ${bad}: it is unhealthy after its change`)
  expect(stopped.err).toContain(`drover rollout resume ${id} --skip ${bad}`)
  await fleet.restart()
  for (let step = 0; step < 3; step += 1) await fleet.step(60_000)
  const throughBadWave = 1 + waveSize * Math.ceil(online.indexOf(bad) / waveSize)
  expect(throughBadWave).toBeLessThan(online.length)
  expect(fleet.restarted()).toEqual(online.slice(0, throughBadWave))

  const resumed = await fleet.cli(['rollout', 'resume', id, '--skip', bad, '--wait', '-o', 'json'])
  expect([resumed.code, JSON.parse(resumed.out)]).toMatchObject([
    0,
    {
      rollout: {
        state: 'postponed',
        counts: { done: online.length - 1, skipped: 1, postponed: offline.length },
      },
    },
  ])
  expect(fleet.restarted()).toEqual(online)

  for (const name of offline) await fleet.connect(name)
  await fleet.until(id, ({ state }) => state === 'done')
  expect(fleet.restarted()).toEqual(all)
}
