import { LATE_DEPLOYMENT_PREFIX, MAX_REPORTED_UNREADY_PODS } from '@drover/protocol'
import { truncateText } from '../../core/text.ts'
import type { HostReader } from '../../host/host.ts'
import { HOST_PATHS, readK3sStartRecord } from '../../host/read/k3s-markers.ts'
import { readLocalPods } from '../../host/read/kubelet.ts'
import { readPackagedDeployments } from '../../host/read/packaged-deployments.ts'
import { readK3sRole } from './k3s.ts'
import type { FactReader } from './reader.ts'

/** How long after an upgrade a failing pod is attributed to that upgrade. */
const WATCH_WINDOW_MS = 15 * 60_000

const readLatePods = async (
  host: HostReader,
  before: readonly string[],
): Promise<readonly string[] | null> => {
  const role = before.length === 0 ? null : await readK3sRole(host)
  const pods = role === null ? [] : await readLocalPods(host, role)
  return (
    pods
      ?.filter(({ uid, isReady }) => !isReady && before.includes(uid))
      .map(({ name, state }) => `${name} (${state})`) ?? null
  )
}

const readLateDeployments = async (
  host: HostReader,
  before: readonly string[],
): Promise<readonly string[] | null> => {
  const deployments = before.length === 0 ? [] : await readPackagedDeployments(host)
  return (
    deployments?.flatMap(({ name, problem }) =>
      problem !== null && before.includes(name)
        ? [`${LATE_DEPLOYMENT_PREFIX}kube-system/${name} (${problem})`]
        : [],
    ) ?? null
  )
}

/**
 * Lists the packaged Deployments and the pods that were ready before the last k3s upgrade and aren't ready
 * now. The API is queried only if the last start was an upgrade that recorded some.
 */
export const readUnrecoveredPods: FactReader<'latePods'> = async (host) => {
  const { pods = [], deployments = [] } = (await readK3sStartRecord(host)) ?? {}
  const [lateDeployments, latePods] = await Promise.all([
    readLateDeployments(host, deployments),
    readLatePods(host, pods),
  ])
  if (lateDeployments === null || latePods === null) return null
  return [...lateDeployments, ...latePods]
    .slice(0, MAX_REPORTED_UNREADY_PODS)
    .map((entry) => truncateText(entry, 400))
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
