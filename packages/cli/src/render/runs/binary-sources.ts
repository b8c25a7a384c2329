import type { PlanResponse } from '@drover/protocol'

/** A k3s binary on this machine that the command was given. */
export type GivenBinary = { readonly path: string; readonly version: string; readonly sha256: string }

/** Says which of the user's own k3s binaries a plan installs, and warns if it installs others instead. */
export const binarySourceLines = (
  { phases }: PlanResponse,
  given: readonly GivenBinary[] = [],
): readonly string[] => {
  const installs = phases.flatMap(({ lines }) => lines).filter(({ kind }) => kind === 'binary.install')
  const lines = installs.flatMap(({ does: { args } }) => {
    const { version = '', origin } = args
    // A plan takes the newest binary of a version from the cache, and the command has just put these there.
    if (origin === 'cache')
      return given
        .filter((file) => file.version === version)
        .map((file) => `k3s ${file.version} comes from your file ${file.path}, with SHA-256 ${file.sha256}`)
    return origin === 'release' && given.length > 0
      ? [
          `Your file isn't used: the spec has the hosts download k3s ${String(version)}. To use it, set k3s.version to the file's version and k3s.origin to cache.`,
        ]
      : []
  })
  return [...new Set(lines)]
}
