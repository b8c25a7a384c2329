import { addonName, EMPTY_MANIFEST, type ManifestWatch, readManifest, type ToldFacts } from '@drover/protocol'
import { helmError } from '../../core/parse/helm-error.ts'
import { parseJson } from '../../core/parse/json-as.ts'
import { newestWarning } from '../../core/parse/newest-warning.ts'
import { isPodReady } from '../../core/parse/pod-list.ts'
import { podReason } from '../../core/parse/pod-reason.ts'
import { shortText } from '../../core/parse/short-text.ts'
import { readRows, type Row } from '../../core/parse/table.ts'
import type { HostReader } from '../../host/host.ts'
import { type ManifestFile, readManifestFiles } from '../../host/read/manifests.ts'
import type { FactReader } from './reader.ts'

type Told = ToldFacts['manifests'][string]
/** Whether a manifest is applied and ready, and the reason if it isn't. */
type Seen = Pick<Told, 'applied' | 'ready' | 'said'>

const SYSTEM = 'kube-system'
const LONGEST = 400

/** Helm errors by job. They are cached because a job's pods are deleted after its last attempt. */
type Heard = Map<string, string>

/** A client for this server's API that fetches each table once per poll. */
type Api = {
  readonly heard: Heard
  readonly rows: (path: `/${string}`) => Promise<readonly Row[]>
  readonly text: (path: `/${string}`) => Promise<string>
}

const apiOf = (host: HostReader, heard: Heard): Api => {
  const asked = new Map<string, Promise<readonly Row[]>>()
  const ask = async (path: `/${string}`, isTable: boolean): Promise<string> => {
    const answer = await host.kube.look({ who: 'admin', port: 6443 }, path, isTable)
    return answer?.status === 200 ? answer.body : ''
  }
  return {
    heard,
    text: (path) => ask(path, false),
    rows: (path) => {
      const known = asked.get(path) ?? ask(path, true).then((text) => readRows(parseJson(text)) ?? [])
      asked.set(path, known)
      return known
    },
  }
}

/** Splits a value such as `default/web-` into namespace and name. */
const split = (place: string): readonly [space: string, name: string] => {
  const at = place.indexOf('/')
  return [place.slice(0, at), place.slice(at + 1)]
}

const isUp = (pod: Row): boolean => pod('Status') === 'Completed' || isPodReady(pod)

/**
 * Returns why the pods matching `namespace/prefix` aren't ready, or null if at least one exists and all are
 * ready.
 */
const whyPods = async (api: Api, place: string): Promise<string | null> => {
  const [space, prefix] = split(place)
  const all = await api.rows(`/api/v1/namespaces/${space}/pods?includeObject=None`)
  const pods = all.filter((pod) => pod('Name').startsWith(prefix))
  if (pods.length === 0) return `${place.replace(/[-/]$/, '')} has no pods yet`
  const late = pods.find((pod) => !isUp(pod))
  if (late === undefined) return null
  const name = late('Name')
  const reason = podReason(await api.text(`/api/v1/namespaces/${space}/pods/${name}`))
  return `${space}/${name}: ${reason ?? late('Status')}`
}

/** A Helm job's pod status doesn't show why it failed, so read the error from its current or previous log. */
const askHelm = async (api: Api, space: string, job: string): Promise<string | null> => {
  const pods = await api.rows(`/api/v1/namespaces/${space}/pods?includeObject=None`)
  const pod = pods.find((one) => one('Name').startsWith(`${job}-`) && /Error|CrashLoop/.test(one('Status')))
  if (pod === undefined) return null
  const log = `/api/v1/namespaces/${space}/pods/${pod('Name')}/log?tailLines=40` as const
  return helmError(await api.text(log)) ?? helmError(await api.text(`${log}&previous=true`))
}

const halfWay = (name: string): string =>
  `helm has failed half-way (helm history says why); first run kubectl delete secrets -A -l owner=helm,name=${name},status=failed and then apply a corrected spec`

/**
 * After helm fails partway, the job's next attempt succeeds because it finds an unexpected revision. Only
 * helm's release Secrets show the failure, and only their names are fetched.
 */
const whyRelease = async (api: Api, name: string): Promise<string | null> => {
  const newest = async (status: string): Promise<number> => {
    const selector = encodeURIComponent(`owner=helm,name=${name},status=${status}`)
    const records = await api.rows(`/api/v1/secrets?includeObject=None&labelSelector=${selector}`)
    return Math.max(0, ...records.map((one) => Number(/\d+$/.exec(one('Name'))?.[0] ?? 0)))
  }
  const failed = await newest('failed')
  return failed > 0 && failed > (await newest('deployed')) ? halfWay(name) : null
}

/** Returns why a chart isn't installed, or null if k3s's latest job for it succeeded. */
const whyChart = async (api: Api, place: string): Promise<string | null> => {
  const [space, name] = split(place)
  const jobs = await api.rows(`/apis/batch/v1/namespaces/${space}/jobs?includeObject=None`)
  const job = jobs.find((one) => one('Name') === `helm-install-${name}`) ?? ((): string => '')
  if (job('Completions') === '1/1') return whyRelease(api, name)
  // The selector contains the job's UID. Each change to the chart creates a new job with the same name.
  const id = job('Selector')
  const said = (await askHelm(api, space, `helm-install-${name}`)) ?? api.heard.get(id)
  if (said !== undefined) {
    api.heard.set(id, said)
    return `helm says: ${said}`
  }
  if (job('Status') === 'Failed')
    return `k3s has tried to install chart ${name} in vain and given up: change its version or values`
  const why = (await whyPods(api, `${space}/helm-install-${name}-`)) ?? `chart ${name} is being installed`
  return why.includes('waiting for operator intervention') ? halfWay(name) : why
}

const firstOf = async (api: Api, places: readonly string[], why: typeof whyPods): Promise<string | null> => {
  for (const place of places) {
    const said = await why(api, place)
    if (said !== null) return said
  }
  return null
}

/** Returns why a manifest's charts or pods aren't ready, or null if they are. */
const whyNotReady = async (api: Api, { charts, pods }: ManifestWatch): Promise<string | null> =>
  (await firstOf(api, charts, whyChart)) ?? firstOf(api, pods, whyPods)

/** Returns why the resources of an emptied manifest still exist, or null if they are gone. */
const whyNotGone = async (api: Api, name: string): Promise<string | null> => {
  const charts = await api.rows(`/apis/helm.cattle.io/v1/namespaces/${SYSTEM}/helmcharts?includeObject=None`)
  const chart = addonName(name)
  if (charts.some((one) => one('Name') === chart)) {
    const why = await whyPods(api, `${SYSTEM}/helm-delete-${chart}-`)
    return `chart ${chart} is being uninstalled${why === null ? '' : `: ${why}`}`
  }
  const [pod] = await api.rows(
    `/api/v1/pods?includeObject=None&labelSelector=app.kubernetes.io%2Finstance%3D${chart}`,
  )
  return pod === undefined ? null : `pod ${pod('Name')} is still there`
}

const whyNotApplied = (api: Api, name: string): Promise<string | null> =>
  api
    .text(
      `/api/v1/namespaces/${SYSTEM}/events?fieldSelector=involvedObject.kind%3DAddon%2CinvolvedObject.name%3D${addonName(name)}`,
    )
    .then(newestWarning)

const look = async (api: Api, { name, sha256, text }: ManifestFile): Promise<Seen> => {
  const addons = await api.rows(`/apis/k3s.cattle.io/v1/namespaces/${SYSTEM}/addons?includeObject=None`)
  const addon = addons.find((one) => one('Name') === addonName(name))
  if (addon?.('Checksum') !== sha256)
    return { applied: false, ready: false, said: await whyNotApplied(api, name) }
  const why =
    text === EMPTY_MANIFEST
      ? await whyNotGone(api, name)
      : await whyNotReady(api, readManifest(text) ?? { charts: [], pods: [] })
  return { applied: true, ready: why === null, said: why }
}

/** Reads Drover's manifests and the status of each in k3s. The API is queried only if there are manifests. */
export const readManifests = async (
  host: HostReader,
  heard: Heard = new Map(),
): Promise<ToldFacts['manifests']> => {
  const api = apiOf(host, heard)
  const told: Record<string, Told> = {}
  for (const file of await readManifestFiles(host)) {
    const seen = await look(api, file)
    told[file.name] = {
      sha256: file.sha256,
      changed: readManifest(file.text) === null,
      ...seen,
      said: seen.said === null ? null : shortText(seen.said, LONGEST),
    }
  }
  return told
}

/**
 * Creates the resident agent's manifest reader, which remembers helm's errors after k3s has given up on a
 * job.
 */
export const watchManifests = (): FactReader<'manifests'> => {
  const heard: Heard = new Map()
  return (host) => readManifests(host, heard)
}
