/** The path parameters and query of an API call. */
export type Parts = {
  readonly params?: Readonly<Record<string, string>>
  readonly query?: Readonly<Record<string, string | undefined>>
}

/** Fills in a path template and appends the query, percent-encoding the values. */
export const fillPath = (form: string, { params = {}, query = {} }: Parts): string => {
  const path = form.replaceAll(/:(\w+)/g, (_, place: string) => encodeURIComponent(params[place] ?? ''))
  const pairs = Object.entries(query).flatMap(([key, value]) =>
    value === undefined ? [] : [`${key}=${encodeURIComponent(value)}`],
  )
  return pairs.length === 0 ? path : `${path}?${pairs.join('&')}`
}
