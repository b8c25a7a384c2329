// A move loses no write only if no pod runs between its stop and its switch. The stop leaves a digest of the
// claim's users on the old PersistentVolume. Scaling a workload up and down again changes it.
import { hash } from 'node:crypto'
import type { ClaimRef } from '@drover/protocol/volumes'
import { createsPodFor, podSpecFor } from '../../core/volumes/claim-workloads.ts'
import { hasEnded, PvSchema, VOLUMES_PATH } from '../../core/volumes/claims.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { readObject } from '../../host/read/kube-objects.ts'
import { listWorkloads } from '../../host/read/scalable-workloads.ts'
import { changeObject } from '../kubernetes/admin-api.ts'
import { listClaimPods } from './claim-pods.ts'

const STOP_ANNOTATION = 'drover.io/stopped-for'

type Move = { readonly claim: ClaimRef; readonly from: string; readonly volume: string }

/** The record is the new volume, the digest of the workloads, and the pods that had ended. */
const recordFor = async (host: HostReader, { claim, volume }: Move): Promise<string> => {
  const workloads = (await listWorkloads(host, claim)).filter((one) => podSpecFor(one, claim) !== undefined)
  const pods = await listClaimPods(host, claim)
  if (!pods.every(hasEnded) || workloads.some((one) => one.spec.replicas > 0 && createsPodFor(one, claim)))
    return usedRecordOf(volume)
  const generations = workloads.map(({ metadata }) => `${metadata.uid} ${String(metadata.generation)}`)
  // The pods that the stop has ended may still be listed.
  const ended = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined)
  return [
    volume,
    hash('sha256', generations.toSorted().join()),
    ...ended.map(({ metadata }) => metadata.name),
  ].join(' ')
}

const usedRecordOf = (volume: string): string => `${volume} used`

const readRecord = async (host: HostReader, { from }: Move): Promise<string | undefined> =>
  (await readObject(host, `${VOLUMES_PATH}/${from}`, PvSchema))?.metadata.annotations[STOP_ANNOTATION]

const writeRecord = (host: HostWriter, { from }: Move, record: string): Promise<void> =>
  changeObject(host, {
    method: 'PATCH',
    path: `${VOLUMES_PATH}/${from}`,
    body: { metadata: { annotations: { [STOP_ANNOTATION]: record } } },
  })

export const hasStopRecord = async (host: HostReader, move: Move): Promise<boolean> =>
  (await readRecord(host, move))?.startsWith(`${move.volume} `) === true

/** A repeated stop keeps the first record, because the copy may be from that time. */
export const recordStop = async (host: HostWriter, move: Move): Promise<void> => {
  if (!(await hasStopRecord(host, move))) await writeRecord(host, move, await recordFor(host, move))
}

/** True if nothing has used the claim since its stop. Once it is false, it stays so for this move. */
export const confirmStop = async (host: HostWriter, move: Move): Promise<boolean> => {
  const used = usedRecordOf(move.volume)
  const record = (await readRecord(host, move)) ?? used
  const current = await recordFor(host, move)
  // An ended pod may have been deleted since, as by the bind of another of its claims.
  const recorded = new Set(record.split(' '))
  if (record !== used && current !== used && current.split(' ').every((part) => recorded.has(part)))
    return true
  await writeRecord(host, move, used)
  return false
}
