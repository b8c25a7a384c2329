/** A request to /v3/kv/range, with keys in base64. A `revision` of 0 or none means the current revision. */
export type RangeRequest = {
  readonly key: string
  readonly range_end?: string
  readonly revision?: string
  readonly count_only?: boolean
  /** Allows the member to answer from its local, possibly stale, data. */
  readonly serializable?: boolean
}

const decoded = (base64: string): string => Buffer.from(base64, 'base64').toString()

/** Evaluates a range request. `keys` are in creation order, and each one accounts for one revision. */
export const evaluateRange = (keys: readonly string[], request: RangeRequest): object => {
  const { range_end: end, revision = '0', count_only: isCount = false } = request
  const from = decoded(request.key)
  const to = end === undefined ? null : decoded(end)
  const found = keys
    .map((key, index) => ({ key, revision: index + 1 }))
    .slice(0, revision === '0' ? undefined : Number(revision))
    .filter(({ key }) => (to === null ? key === from : key >= from && key < to))
  const kvs = found.map(({ key, revision: made }) => ({
    key: Buffer.from(key).toString('base64'),
    create_revision: String(made),
    mod_revision: String(made),
  }))
  return {
    header: { revision: String(keys.length) },
    ...(isCount || kvs.length === 0 ? {} : { kvs }),
    ...(found.length === 0 ? {} : { count: String(found.length) }),
  }
}
