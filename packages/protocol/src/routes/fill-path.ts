/** What of a call is in its URL. */
export type Parts = {
  readonly params?: Readonly<Record<string, string>>
  readonly query?: Readonly<Record<string, string | undefined>>
}

/** A path with its places filled, and its query; percent-encoded. */
export const fillPath = (form: string, { params = {}, query = {} }: Parts): string => {
  const path = form.replaceAll(/:(\w+)/g, (_, place: string) => encodeURIComponent(params[place] ?? ''))
  const pairs = Object.entries(query).flatMap(([key, value]) =>
    value === undefined ? [] : [`${key}=${encodeURIComponent(value)}`],
  )
  return pairs.length === 0 ? path : `${path}?${pairs.join('&')}`
}
