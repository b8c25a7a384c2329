import { createInterface } from 'node:readline'
import { WATCH_MEMBERS_COMMAND } from '../../test/lab/drover/etcd-members.ts'
import type { Host } from '../../test/lab/host.ts'

/** The number of voting members in a server's etcd member list at a given Unix time in ms. */
export type EtcdVoterSample = { readonly at: number; readonly voters: number }

/** Reads the etcd member list on a server four times a second until stopped. */
export const sampleVoterCount = (
  server: Host,
): { readonly counts: readonly EtcdVoterSample[]; readonly stop: () => void } => {
  const counts: EtcdVoterSample[] = []
  const child = server.spawn(['sh', '-c', WATCH_MEMBERS_COMMAND], {
    stdio: ['ignore', 'pipe', 'ignore'],
    detached: true,
  })
  if (child.stdout !== null) {
    createInterface({ input: child.stdout }).on('line', (line) => {
      const members = line.split('"ID"').length - 1
      if (members > 0)
        counts.push({ at: Date.now(), voters: members - (line.split('"isLearner":true').length - 1) })
    })
  }
  const stop = (): void => {
    // Kill the polling process only if it is still running. It has already exited if the host lost power.
    if (child.pid !== undefined && child.exitCode === null && child.signalCode === null)
      process.kill(-child.pid, 'SIGKILL')
  }
  return { counts, stop }
}

/**
 * Returns how many seconds etcd had exactly `voters` voters, from the first such sample to the first sample
 * with more.
 */
export const secondsWithVoterCount = (counts: readonly EtcdVoterSample[], voters: number): number => {
  const from = counts.find((count) => count.voters === voters)?.at
  const to = counts.find((count) => count.voters > voters)?.at
  return from === undefined || to === undefined ? Number.NaN : (to - from) / 1000
}
