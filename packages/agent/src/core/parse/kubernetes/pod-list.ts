import * as z from 'zod'
import { parseJson } from '../json.ts'
import { parseKubeTableRows, type KubeTableRow } from './table.ts'

const MetadataSchema = z.lazy(() =>
  z.object({
    rows: z.array(
      z.object({
        object: z.object({
          metadata: z.object({
            uid: z.string(),
            namespace: z.string(),
            deletionTimestamp: z.string().optional(),
          }),
        }),
      }),
    ),
  }),
)

/** A pod in a listing. `name` includes the namespace, and `state` is the status as kubectl shows it. */
export type ListedPod = {
  readonly uid: string
  readonly name: string
  readonly isReady: boolean
  readonly state: string
  readonly ip: string
}

/** Returns true if a pod's table row shows all its containers as ready. */
export const isPodReady = (pod: KubeTableRow): boolean => {
  const [ready, all] = pod('Ready').split('/')
  return pod('Status') === 'Running' && ready === all
}

/**
 * Parses pods from a Table response that includes metadata, skipping those being deleted. Returns null if it
 * is invalid.
 */
export const parsePodList = (text: string): readonly ListedPod[] | null => {
  const value = parseJson(text)
  const [rows, objects] = [parseKubeTableRows(value), MetadataSchema.safeParse(value).data?.rows]
  if (rows === null || objects === undefined) return null
  return rows.flatMap((row, at) => {
    const metadata = objects[at]?.object.metadata
    if (metadata === undefined || metadata.deletionTimestamp !== undefined) return []
    const state = row('Status') === 'Running' ? `${row('Ready')} ready` : row('Status')
    return [
      {
        uid: metadata.uid,
        name: `${metadata.namespace}/${row('Name')}`,
        isReady: isPodReady(row),
        state,
        ip: row('IP'),
      },
    ]
  })
}
