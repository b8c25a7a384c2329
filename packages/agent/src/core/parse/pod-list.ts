import * as z from 'zod'
import { parseJson } from './json-as.ts'
import { readRows, type Row } from './table.ts'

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

/** A pod: `name` with its namespace, `state` in kubectl's words. */
export type ListedPod = {
  readonly uid: string
  readonly name: string
  readonly isReady: boolean
  readonly state: string
  readonly ip: string
}

/** True for the row of a pod whose containers are all ready. */
export const isPodReady = (pod: Row): boolean => {
  const [ready, all] = pod('Ready').split('/')
  return pod('Status') === 'Running' && ready === all
}

/** The pods of a table with metadata, without those that are being deleted; null where the text is none. */
export const parsePodList = (text: string): readonly ListedPod[] | null => {
  const value = parseJson(text)
  const [rows, objects] = [readRows(value), MetadataSchema.safeParse(value).data?.rows]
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
