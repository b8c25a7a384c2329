import {
  k3sAddonName,
  EMPTY_MANIFEST,
  type ManifestReadinessChecks,
  parseManifestHeader,
  type ReportedFacts,
} from '@drover/protocol'
import { parseHelmError } from '../../core/parse/kubernetes/helm-error.ts'
import { parseJson } from '../../core/parse/json.ts'
import { latestManifestWarning } from '../../core/parse/kubernetes/manifest-warning.ts'
import { isPodReady } from '../../core/parse/kubernetes/pod-list.ts'
import { podNotReadyReason } from '../../core/parse/kubernetes/pod-reason.ts'
import { truncateText } from '../../core/parse/truncate-text.ts'
import { parseKubeTableRows, type KubeTableRow } from '../../core/parse/kubernetes/table.ts'
import type { HostReader } from '../../host/host.ts'
import { type ManifestFile, readManifestFiles } from '../../host/read/manifests.ts'
import type { FactReader } from './reader.ts'

type ManifestFact = ReportedFacts['manifests'][string]
/** Whether a manifest is applied and ready, and the reason if it isn't. */
type ManifestStatus = Pick<ManifestFact, 'applied' | 'ready' | 'said'>

const SYSTEM_NAMESPACE = 'kube-system'
const MAX_MESSAGE_LENGTH = 400

/** Helm errors by job. They are cached because a job's pods are deleted after its last attempt. */
type HelmErrorCache = Map<string, string>

/** A client for this server's Kubernetes API. It sends each list request only once per poll. */
type Api = {
  readonly helmErrors: HelmErrorCache
  readonly rows: (path: `/${string}`) => Promise<readonly KubeTableRow[]>
  readonly text: (path: `/${string}`) => Promise<string>
}

const apiOf = (host: HostReader, helmErrors: HelmErrorCache): Api => {
  const requests = new Map<string, Promise<readonly KubeTableRow[]>>()
  const get = async (path: `/${string}`, isTable: boolean): Promise<string> => {
    const answer = await host.kube.get({ who: 'admin', port: 6443 }, path, isTable)
    return answer?.status === 200 ? answer.body : ''
  }
  return {
    helmErrors,
    text: (path) => get(path, false),
    rows: (path) => {
      const cached =
        requests.get(path) ?? get(path, true).then((text) => parseKubeTableRows(parseJson(text)) ?? [])
      requests.set(path, cached)
      return cached
    },
  }
}

/** Splits a value such as `default/web-` into namespace and name. */
const splitNamespacedName = (target: string): readonly [space: string, name: string] => {
  const at = target.indexOf('/')
  return [target.slice(0, at), target.slice(at + 1)]
}

const isUp = (pod: KubeTableRow): boolean => pod('Status') === 'Completed' || isPodReady(pod)

/**
 * Returns why the pods matching `namespace/prefix` aren't ready, or null if at least one exists and all are
 * ready.
 */
const podsNotReadyReason = async (api: Api, target: string): Promise<string | null> => {
  const [namespace, prefix] = splitNamespacedName(target)
  const all = await api.rows(`/api/v1/namespaces/${namespace}/pods?includeObject=None`)
  const pods = all.filter((pod) => pod('Name').startsWith(prefix))
  if (pods.length === 0) return `${target.replace(/[-/]$/, '')} has no pods yet`
  const late = pods.find((pod) => !isUp(pod))
  if (late === undefined) return null
  const name = late('Name')
  const reason = podNotReadyReason(await api.text(`/api/v1/namespaces/${namespace}/pods/${name}`))
  return `${namespace}/${name}: ${reason ?? late('Status')}`
}

/** A Helm job's pod status doesn't show why it failed, so read the error from its current or previous log. */
const readHelmError = async (api: Api, namespace: string, job: string): Promise<string | null> => {
  const pods = await api.rows(`/api/v1/namespaces/${namespace}/pods?includeObject=None`)
  const pod = pods.find((one) => one('Name').startsWith(`${job}-`) && /Error|CrashLoop/.test(one('Status')))
  if (pod === undefined) return null
  const log = `/api/v1/namespaces/${namespace}/pods/${pod('Name')}/log?tailLines=40` as const
  return parseHelmError(await api.text(log)) ?? parseHelmError(await api.text(`${log}&previous=true`))
}

const failedReleaseMessage = (name: string): string =>
  `helm has failed half-way (helm history says why); first run kubectl delete secrets -A -l owner=helm,name=${name},status=failed and then apply a corrected spec`

/**
 * Returns an error message if a chart's latest Helm release failed, or null. It checks Helm's release
 * Secrets, because the install job can succeed on a retry even though the release partly failed.
 */
const releaseFailureReason = async (api: Api, name: string): Promise<string | null> => {
  const newest = async (status: string): Promise<number> => {
    const selector = encodeURIComponent(`owner=helm,name=${name},status=${status}`)
    const records = await api.rows(`/api/v1/secrets?includeObject=None&labelSelector=${selector}`)
    return Math.max(0, ...records.map((one) => Number(/\d+$/.exec(one('Name'))?.[0] ?? 0)))
  }
  const failed = await newest('failed')
  return failed > 0 && failed > (await newest('deployed')) ? failedReleaseMessage(name) : null
}

/** Returns why a chart isn't installed, or null if k3s's latest job for it succeeded. */
const chartNotInstalledReason = async (api: Api, target: string): Promise<string | null> => {
  const [namespace, name] = splitNamespacedName(target)
  const jobs = await api.rows(`/apis/batch/v1/namespaces/${namespace}/jobs?includeObject=None`)
  const job = jobs.find((one) => one('Name') === `helm-install-${name}`) ?? ((): string => '')
  if (job('Completions') === '1/1') return releaseFailureReason(api, name)
  // Cache errors by the job's selector, which contains its UID. The name won't do, because each change to the
  // chart creates a new job with the same name.
  const id = job('Selector')
  const message = (await readHelmError(api, namespace, `helm-install-${name}`)) ?? api.helmErrors.get(id)
  if (message !== undefined) {
    api.helmErrors.set(id, message)
    return `helm says: ${message}`
  }
  if (job('Status') === 'Failed')
    return `k3s has tried to install chart ${name} in vain and given up: change its version or values`
  const why =
    (await podsNotReadyReason(api, `${namespace}/helm-install-${name}-`)) ??
    `chart ${name} is being installed`
  return why.includes('waiting for operator intervention') ? failedReleaseMessage(name) : why
}

const firstReason = async (
  api: Api,
  targets: readonly string[],
  why: typeof podsNotReadyReason,
): Promise<string | null> => {
  for (const target of targets) {
    const message = await why(api, target)
    if (message !== null) return message
  }
  return null
}

/** Returns why a manifest's charts or pods aren't ready, or null if they are. */
const notReadyReason = async (api: Api, { charts, pods }: ManifestReadinessChecks): Promise<string | null> =>
  (await firstReason(api, charts, chartNotInstalledReason)) ?? firstReason(api, pods, podsNotReadyReason)

/**
 * Drover removes an add-on by emptying its manifest. Returns why the add-on's resources still exist, or null
 * if they are gone.
 */
const notRemovedReason = async (api: Api, name: string): Promise<string | null> => {
  const charts = await api.rows(
    `/apis/helm.cattle.io/v1/namespaces/${SYSTEM_NAMESPACE}/helmcharts?includeObject=None`,
  )
  const chart = k3sAddonName(name)
  if (charts.some((one) => one('Name') === chart)) {
    const why = await podsNotReadyReason(api, `${SYSTEM_NAMESPACE}/helm-delete-${chart}-`)
    return `chart ${chart} is being uninstalled${why === null ? '' : `: ${why}`}`
  }
  const [pod] = await api.rows(
    `/api/v1/pods?includeObject=None&labelSelector=app.kubernetes.io%2Finstance%3D${chart}`,
  )
  return pod === undefined ? null : `pod ${pod('Name')} is still there`
}

const notAppliedReason = (api: Api, name: string): Promise<string | null> =>
  api
    .text(
      `/api/v1/namespaces/${SYSTEM_NAMESPACE}/events?fieldSelector=involvedObject.kind%3DAddon%2CinvolvedObject.name%3D${k3sAddonName(name)}`,
    )
    .then(latestManifestWarning)

const readManifestStatus = async (
  api: Api,
  { name, checksum, text }: ManifestFile,
): Promise<ManifestStatus> => {
  const addons = await api.rows(
    `/apis/k3s.cattle.io/v1/namespaces/${SYSTEM_NAMESPACE}/addons?includeObject=None`,
  )
  const addon = addons.find((one) => one('Name') === k3sAddonName(name))
  if (addon?.('Checksum') !== checksum)
    return { applied: false, ready: false, said: await notAppliedReason(api, name) }
  const why =
    text === EMPTY_MANIFEST
      ? await notRemovedReason(api, name)
      : await notReadyReason(api, parseManifestHeader(text) ?? { charts: [], pods: [] })
  return { applied: true, ready: why === null, said: why }
}

/** Reads Drover's manifests and the status of each in k3s. The API is queried only if there are manifests. */
export const readManifests = async (
  host: HostReader,
  helmErrors: HelmErrorCache = new Map(),
): Promise<ReportedFacts['manifests']> => {
  const api = apiOf(host, helmErrors)
  const facts: Record<string, ManifestFact> = {}
  for (const file of await readManifestFiles(host)) {
    const status = await readManifestStatus(api, file)
    facts[file.name] = {
      sha256: file.sha256,
      ...(file.secrets && { secrets: file.secrets }),
      changed: parseManifestHeader(file.text) === null,
      ...status,
      said: status.said === null ? null : truncateText(status.said, MAX_MESSAGE_LENGTH),
    }
  }
  return facts
}

/**
 * Creates a manifest status reader that remembers helm's errors, so that they are still reported after k3s
 * has given up on the install job.
 */
export const createManifestsReader = (): FactReader<'manifests'> => {
  const helmErrors: HelmErrorCache = new Map()
  return (host) => readManifests(host, helmErrors)
}
