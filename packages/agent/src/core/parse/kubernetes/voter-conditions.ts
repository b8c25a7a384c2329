import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

const ListSchema = z.lazy(() =>
  z.object({
    items: z.array(
      z.object({
        metadata: z.object({ name: z.string() }),
        status: z
          .object({ conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]) })
          .prefault({}),
      }),
    ),
  }),
)

/** Maps Node names to their EtcdIsVoter condition. Nodes without the condition are omitted. */
export const parseVoterConditions = (text: string): ReadonlyMap<string, boolean> =>
  new Map(
    (parseJsonAs(ListSchema, text)?.items ?? []).flatMap(({ metadata, status }) =>
      status.conditions
        .filter(({ type }) => type === 'EtcdIsVoter')
        .map((condition): [string, boolean] => [metadata.name, condition.status === 'True']),
    ),
  )
