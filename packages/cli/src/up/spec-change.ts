import { isDeepStrictEqual } from 'node:util'
import type { ClusterResponse } from '@drover/protocol'
import { stringify } from 'yaml'
import { sanitizeLines } from '../sanitize-text.ts'

/** `servers.count` has a default, which means nothing beside a list of names. */
const fieldsOf = ({ spec }: ClusterResponse): readonly [string, unknown][] =>
  Object.entries(
    spec?.servers.names === undefined
      ? { ...spec }
      : { ...spec, servers: { ...spec.servers, count: undefined } },
  )

/** Lists the fields of a spec that a recovery has changed, as lines for the user's file. */
export const describeSpecChange = (before: ClusterResponse, after: ClusterResponse): string => {
  const old = new Map(fieldsOf(before))
  const next = new Map(fieldsOf(after))
  const lines = [...new Set([...old.keys(), ...next.keys()])]
    .filter((key) => !isDeepStrictEqual(old.get(key), next.get(key)))
    .map((key) =>
      next.has(key)
        ? `  ${key}: ${stringify(next.get(key), { collectionStyle: 'flow', lineWidth: 0 }).trim()}`
        : `  # remove ${key}`,
    )
  return lines.length === 0
    ? ''
    : sanitizeLines(['', `Make this change in the spec file of ${after.name} too:`, ...lines])
}
