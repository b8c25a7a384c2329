import { MAX_REPORTED_UNREADY_PODS } from '@drover/protocol'
import { truncateText } from '../../core/parse/truncate-text.ts'
import { HOST_PATHS, readK3sStartRecord } from '../../host/read/k3s-markers.ts'
import { readLocalPods } from '../../host/read/local-pods.ts'
import { readK3sRole } from './k3s.ts'
import type { FactReader } from './reader.ts'

/** How long after an upgrade a failing pod is attributed to that upgrade. */
const WATCH_WINDOW_MS = 15 * 60_000

/**
 * Lists the pods that were ready before the last k3s upgrade and aren't ready now. The API is queried only if
 * the last start was an upgrade that recorded ready pods.
 */
export const readUnrecoveredPods: FactReader<'latePods'> = async (host) => {
  const before = (await readK3sStartRecord(host))?.pods
  if (before === undefined) return []
  const role = await readK3sRole(host)
  const pods = role === null ? [] : await readLocalPods(host, role)
  if (pods === null) return null
  return pods
    .filter(({ uid, isReady }) => !isReady && before.includes(uid))
    .slice(0, MAX_REPORTED_UNREADY_PODS)
    .map(({ name, state }) => truncateText(`${name} (${state})`, 400))
}

/**
 * Creates a reader of the pods that didn't become ready again after a k3s upgrade. It polls for 15 minutes
 * after the upgrade, and after that only until those pods are ready.
 */
export const createUnrecoveredPodsReader = (now: () => number): FactReader<'latePods'> => {
  let isLate = false
  return async (host) => {
    const startedAt = (await host.files.stat(HOST_PATHS.started))?.modifiedMs ?? 0
    if (!isLate && now() - startedAt > WATCH_WINDOW_MS) return []
    const late = await readUnrecoveredPods(host)
    if (late !== null) isLate = late.length > 0
    return late
  }
}
