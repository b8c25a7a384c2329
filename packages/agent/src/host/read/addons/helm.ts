import { gunzipSync } from 'node:zlib'
import * as z from 'zod'
import { tryParseJson } from '@drover/protocol'
import { parseHelmError } from '../../../core/kubernetes/addon-errors.ts'
import {
  ConditionsSchema,
  type Metadata,
  MetadataSchema,
  SelectorSchema,
} from '../../../core/kubernetes/workload.ts'
import { type ClusterApi, labelQuery } from './cluster-api.ts'
import { describeUnreadyPod, isPodReady, listPodsOf, type Pod, podPathOf } from './pods.ts'
import type { ObjectName } from './workloads.ts'
import { parseJsonAs } from '../../../core/json.ts'
import { nullIfUnavailable } from '../kube-objects.ts'

const text = z.string().default('')

export const HelmChartSchema = z.lazy(() =>
  z.object({
    metadata: MetadataSchema,
    spec: z.object({ targetNamespace: text, chart: text, repo: text, version: text, valuesContent: text }),
  }),
)
export type HelmChart = z.infer<typeof HelmChartSchema>

const ContainerSchema = z.lazy(() =>
  z.object({ env: z.array(z.object({ name: z.string(), value: text })).default([]) }),
)

const JobSchema = z.lazy(() =>
  z.object({
    metadata: MetadataSchema,
    spec: z
      .object({
        selector: SelectorSchema,
        template: z.object({ spec: z.object({ containers: z.array(ContainerSchema) }) }).optional(),
      })
      .prefault({}),
    status: z.object({ conditions: ConditionsSchema }).prefault({}),
  }),
)
export type HelmJob = z.infer<typeof JobSchema>

const SecretSchema = z.lazy(() => z.object({ data: z.record(z.string(), z.string()).default({}) }))

export const readHelmChart = (api: ClusterApi, { namespace, name }: ObjectName): Promise<HelmChart | null> =>
  api.object(`/apis/helm.cattle.io/v1/namespaces/${namespace}/helmcharts/${name}`, HelmChartSchema)

/** Returns the name and namespace of the Helm release that k3s makes of a HelmChart. */
export const releaseOf = ({ metadata, spec }: HelmChart): ObjectName => ({
  name: metadata.name,
  namespace: spec.targetNamespace || metadata.namespace,
})

export const helmJobPath = ({ namespace, name }: ObjectName, action = 'install'): `/${string}` =>
  `/apis/batch/v1/namespaces/${namespace}/jobs/helm-${action}-${name}`

export const readHelmJob = async (
  api: ClusterApi,
  chart: ObjectName,
  action?: 'delete',
): Promise<HelmJob | null> => {
  const job = await api.object(helmJobPath(chart, action), JobSchema)
  return job?.metadata.deletionTimestamp === undefined ? job : null
}

export const hasJobCondition = ({ status }: HelmJob, type: 'Complete' | 'Failed'): boolean =>
  status.conditions.some((condition) => condition.type === type && condition.status === 'True')

const hasChartOf = (job: HelmJob, { spec }: HelmChart): boolean => {
  const env = new Map(job.spec.template?.spec.containers[0]?.env.map(({ name, value }) => [name, value]))
  return (
    env.get('VERSION') === spec.version &&
    env.get('REPO') === spec.repo &&
    env.get('CHART')?.endsWith(spec.chart) === true
  )
}

/** Returns the job that installs a HelmChart as it is now, or null while k3s hasn't replaced the previous one. */
export const readCurrentHelmJob = async (api: ClusterApi, chart: HelmChart): Promise<HelmJob | null> => {
  const { metadata, spec } = chart
  // k3s updates this Secret just before it replaces the job, so the Secret is read first.
  const secret = await api.object(
    `/api/v1/namespaces/${metadata.namespace}/secrets/chart-values-${metadata.name}`,
    SecretSchema,
  )
  const values = Buffer.from(spec.valuesContent).toString('base64')
  if (values !== '' && secret !== null && !Object.values(secret.data).includes(values)) return null
  const job = await readHelmJob(api, metadata)
  return job !== null && hasChartOf(job, chart) ? job : null
}

/** The log comes from the pod's kubelet, which may be down while the API works. */
const readLog = async (api: ClusterApi, pod: Pod, query = ''): Promise<string> =>
  (await api.text(`${podPathOf(pod)}/log?tailLines=40${query}`).catch(nullIfUnavailable)) ?? ''

/** Returns Helm's error from the log of a job's pod, else why that pod doesn't run. Null if it runs. */
export const readJobTrouble = async (
  api: ClusterApi,
  job: HelmJob,
): Promise<{ readonly helmError: string } | { readonly podError: string } | null> => {
  const pod = (await listPodsOf(api, job)).findLast((one) => one.status.phase !== 'Succeeded')
  if (pod === undefined || isPodReady(pod)) return null
  const helmError =
    parseHelmError(await readLog(api, pod)) ?? parseHelmError(await readLog(api, pod, '&previous=true'))
  return helmError === null ? { podError: await describeUnreadyPod(api, pod) } : { helmError }
}

/** Helm records each revision of a release in a Secret. `status` is a label selector for the wanted ones. */
export const revisionsPath = ({ namespace, name }: ObjectName, status: string): `/${string}` =>
  `/api/v1/namespaces/${namespace}/secrets?${labelQuery(`owner=helm,name=${name},${status}`)}`

const numberOf = ({ labels }: Metadata): number => Number(labels['version'] ?? 0)

/** Returns the records of all of a release's revisions, the newest first. */
export const listRevisions = async (api: ClusterApi, release: ObjectName): Promise<readonly Metadata[]> =>
  (await api.metadata(revisionsPath(release, 'status'))).toSorted((a, b) => numberOf(b) - numberOf(a))

/** Returns the record of a release's newest revision, or undefined if it isn't installed. */
export const readNewestRevision = async (
  api: ClusterApi,
  release: ObjectName,
): Promise<Metadata | undefined> =>
  (await api.metadata(revisionsPath(release, 'status!=superseded'))).toSorted(
    (a, b) => numberOf(b) - numberOf(a),
  )[0]

/**
 * How much of a release record is decoded to find its outcome, which comes first. A record is gzipped JSON in
 * two layers of base64, and holds the whole chart.
 */
const RECORD_HEAD_CHARS = 8_192

const MAX_RECORD_BYTES = 67_108_864
/**
 * This flush mode makes gunzip accept truncated input. The value is hard-coded, because importing zlib's
 * `constants` would load zlib into the idle agent.
 */
const Z_SYNC_FLUSH = 2

/** Decodes a record or its start. Returns an empty text if that fails. */
const decodeRecord = (record: string): string => {
  try {
    const packed = Buffer.from(Buffer.from(record, 'base64').toString(), 'base64')
    return gunzipSync(packed, {
      finishFlush: Z_SYNC_FLUSH,
      maxOutputLength: MAX_RECORD_BYTES,
    }).toString()
  } catch {
    return ''
  }
}

/** Returns what Helm has recorded as the reason why a revision failed. */
export const readRevisionError = async (
  api: ClusterApi,
  { namespace, name, labels }: Metadata,
): Promise<string> => {
  const secret = await api.object(`/api/v1/namespaces/${namespace}/secrets/${name}`, SecretSchema)
  const head = decodeRecord((secret?.data['release'] ?? '').slice(0, RECORD_HEAD_CHARS))
  const quoted = /"description":("(?:[^"\\]|\\.)*")/.exec(head)?.[1]
  const description = tryParseJson(quoted ?? '')
  return typeof description === 'string' ? description : `the release is ${labels['status'] ?? 'unknown'}`
}

/** Returns the newest deployed revision of every release. An interrupted upgrade can leave two as deployed. */
export const listDeployedRevisions = async (api: ClusterApi): Promise<readonly Metadata[]> => {
  const all = await api.metadata(`/api/v1/secrets?${labelQuery('owner=helm,status=deployed')}`)
  const byRelease = Map.groupBy(all, ({ namespace, labels }) => `${namespace}/${labels['name'] ?? ''}`)
  return [...byRelease.values()].flatMap((own) =>
    own.toSorted((a, b) => numberOf(b) - numberOf(a)).slice(0, 1),
  )
}

const RecordSchema = z.lazy(() =>
  z.object({
    manifest: text,
    hooks: z.array(z.object({ manifest: text })).nullish(),
    config: z.record(z.string(), z.unknown()).nullish(),
  }),
)

/**
 * Returns what Helm has recorded of a revision: its objects and hooks as YAML, and the values that it was
 * given. Null if the record can't be decoded.
 */
export const readRevisionRecord = async (
  api: ClusterApi,
  { namespace, name }: Metadata,
): Promise<z.infer<typeof RecordSchema> | null> => {
  const secret = await api.object(`/api/v1/namespaces/${namespace}/secrets/${name}`, SecretSchema)
  return parseJsonAs(RecordSchema, decodeRecord(secret?.data['release'] ?? ''))
}
