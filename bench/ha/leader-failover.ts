import type { Site } from '../../test/lab/drover/site.ts'
import type { Host } from '../../test/lab/host.ts'
import { until } from '../../test/lab/until.ts'
import { longestGapAfterFault } from './gaps.ts'
import { type RunningProbe, startApiProbe } from './start-probe.ts'

export const isEtcdLeader = async (host: Host): Promise<boolean> =>
  (await host.must('curl -fsS http://127.0.0.1:2381/metrics')).includes('\netcd_server_is_leader 1\n')

/**
 * Cuts the etcd leader's power while writing through another server. Returns the seconds without a successful
 * write.
 */
export const measureLeaderFailover = async (
  site: Pick<Site, 'lab'>,
  servers: readonly Host[],
  kubeconfig: string,
): Promise<number> => {
  const leading = await Promise.all(servers.map(isEtcdLeader))
  const leader = servers[leading.indexOf(true)]
  const other = servers.find((server) => server !== leader)
  if (leader === undefined || other === undefined) throw new Error('no server leads')
  return measurePowerCutOutage(leader, startApiProbe(site, other, { kubeconfig, mode: 'write' }))
}

/**
 * Cuts a host's power while a probe is writing, then stops the probe. Returns the seconds without a
 * successful write.
 */
export const measurePowerCutOutage = async (host: Host, probe: RunningProbe): Promise<number> => {
  try {
    await until('thirty writes', () => (probe.times.length >= 30 ? true : null))
    const at = Date.now()
    await host.powerCut()
    await until(
      'thirty writes after the power cut',
      () => (probe.times.filter((time) => time > at + 1000).length >= 30 ? true : null),
      { limitMs: 120_000 },
    )
    return longestGapAfterFault(probe.times, at) / 1000
  } finally {
    probe.stop()
  }
}
