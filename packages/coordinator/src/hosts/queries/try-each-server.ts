/** Tries one server after another until a result is final. Returns the results so far, with that one last. */
export const tryEachServer = async <Server, Result>(
  servers: readonly Server[],
  attempt: (server: Server) => Promise<Result>,
  isFinal: (result: Result) => boolean,
): Promise<readonly Result[]> => {
  const results: Result[] = []
  for (const server of servers) {
    const result = await attempt(server)
    results.push(result)
    if (isFinal(result)) break
  }
  return results
}
