import { constants, gunzipSync } from 'node:zlib'
import { parseJson } from '../../../core/parse/json.ts'
import type { Metadata } from '../../../core/parse/kubernetes/workload.ts'
import { type ClusterApi, labelQuery } from './cluster-api.ts'
import { SecretSchema } from './helm-job.ts'
import type { ObjectName } from './workloads.ts'

/** Helm records each revision of a release in a Secret. `status` is a label selector for the wanted ones. */
export const revisionsPath = ({ namespace, name }: ObjectName, status: string): `/${string}` =>
  `/api/v1/namespaces/${namespace}/secrets?${labelQuery(`owner=helm,name=${name},${status}`)}`

const numberOf = ({ labels }: Metadata): number => Number(labels['version'] ?? 0)

/** Returns the record of a release's newest revision, or undefined if it isn't installed. */
export const readNewestRevision = async (
  api: ClusterApi,
  release: ObjectName,
): Promise<Metadata | undefined> =>
  (await api.metadata(revisionsPath(release, 'status!=superseded'))).toSorted(
    (a, b) => numberOf(b) - numberOf(a),
  )[0]

/** A record is gzipped JSON in two layers of base64. It holds the whole chart, but starts with the outcome. */
const RECORD_HEAD_CHARS = 8_192

const decodeHead = (record: string): string => {
  try {
    const packed = Buffer.from(Buffer.from(record.slice(0, RECORD_HEAD_CHARS), 'base64').toString(), 'base64')
    return gunzipSync(packed, { finishFlush: constants.Z_SYNC_FLUSH }).toString()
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
  const quoted = /"description":("(?:[^"\\]|\\.)*")/.exec(decodeHead(secret?.data['release'] ?? ''))?.[1]
  const description = parseJson(quoted ?? '')
  return typeof description === 'string' ? description : `the release is ${labels['status'] ?? 'unknown'}`
}
