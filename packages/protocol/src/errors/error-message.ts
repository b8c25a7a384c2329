const MAX_DEPTH = 4

const describe = (error: unknown, depth: number): string => {
  if (!(error instanceof Error)) return String(error).trim() || 'unknown error'
  if (error.message.trim() !== '') return error.message
  const inner: readonly unknown[] = error instanceof AggregateError ? error.errors : [error.cause]
  const texts = inner.flatMap((one) =>
    one === undefined || depth === MAX_DEPTH ? [] : describe(one, depth + 1),
  )
  if (texts.length > 0) return [...new Set(texts)].join('; ')
  return 'code' in error && typeof error.code === 'string' ? error.code : error.name
}

/**
 * Returns the text of anything that was thrown, which is never empty. An error without a message, such as
 * Node's AggregateError for a name with several addresses, is described by the errors inside it.
 */
export const errorMessageOf = (error: unknown): string => describe(error, 0)
