import { DroverError } from '@drover/protocol'
import type { EtcdSizes } from '@drover/protocol/etcd'
import { MIB } from '../../core/disk-space.ts'
import { etcdErrorMessage, type EtcdStatus } from '../../core/etcd/responses.ts'
import type { EtcdMaintenance } from '../../host/etcd.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'
import { readEtcdQuotaMb } from '../../host/read/datastore.ts'
import type { StepContext } from '../shared/step.ts'

type Context = StepContext<'etcd.compact' | 'etcd.defrag' | 'etcd.disarm'>

/** A k3s with a full etcd exits a few seconds after each start, so those seconds must not be missed. */
const POLL_INTERVAL_MS = 100
const WAIT_MS = { full: 240_000, otherwise: 30_000 } as const

/** etcd's errors while it has no quorum, is busy or shuts down. */
const TEMPORARY_ERROR =
  /timed out|leader|stopped|too many requests|cancel|deadline|connect|closing|EOF|transport/i

export const sizesOf = async (host: HostReader, { space }: EtcdStatus): Promise<EtcdSizes> => ({
  sizeMb: Math.round(space.disk / MIB),
  usedMb: Math.round(space.used / MIB),
  quotaMb: space.quota === null ? await readEtcdQuotaMb(host) : Math.round(space.quota / MIB),
})

/**
 * Sends a request to the host's member. Returns false if it should be repeated, and throws if etcd refuses it
 * with an error that doesn't match `harmless`.
 */
export const tryMaintenance = async (
  host: HostWriter,
  request: EtcdMaintenance,
  harmless?: RegExp,
): Promise<boolean> => {
  const response = await host.etcd.maintain(request)
  if (response === null) return false
  const error = etcdErrorMessage(response.body)
  if (response.status === 200 || harmless?.test(error) === true) return true
  if (error.includes('no space left on device')) throw new DroverError('etcd.disk-space', error)
  if (TEMPORARY_ERROR.test(error)) return false
  throw new DroverError('etcd.maintenance', `etcd refused the request to ${request.action}: ${error}`)
}

/** Returns once this member has finished compacting, also if the compaction was started elsewhere. */
export const tryCompaction = (host: HostWriter, revision: number): Promise<boolean> =>
  tryMaintenance(host, { action: 'compact', revision }, /has been compacted/)

/** Calls `attempt` whenever the member responds, until it returns a result. Throws if the time runs out. */
export const whenEtcdResponds = async <T>(
  host: HostReader,
  { params, reportProgress, signal, elapsed }: Context,
  attempt: (status: EtcdStatus) => Promise<T | null>,
): Promise<T> => {
  const limitMs = params.full ? WAIT_MS.full : WAIT_MS.otherwise
  const report = skipRepeatedMessages(reportProgress)
  const deadline = elapsed() + limitMs
  const waitingFor = params.full ? 'k3s to start etcd again' : 'etcd to respond'
  let problem = ''
  const until = (result: T | null): boolean => result !== null || elapsed() >= deadline
  const options = { intervalMs: POLL_INTERVAL_MS, retries: limitMs / POLL_INTERVAL_MS, until, signal }
  const result = await poll(host, options, async () => {
    const status = await host.etcd.status()
    problem = status?.leader === null ? 'etcd to elect a leader' : waitingFor
    const outcome = status === null ? null : await attempt(status)
    if (outcome === null) report(`waiting for ${problem}`)
    return outcome
  })
  if (result !== null) return result
  throw new DroverError('etcd.member-down', `waited ${String(limitMs / 1000)} s in vain for ${problem}`)
}
