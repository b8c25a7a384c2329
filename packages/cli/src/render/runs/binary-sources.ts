import type { PlanResponse } from '@drover/protocol'

/** A k3s binary on this machine that the command was given. */
export type GivenBinary = { readonly path: string; readonly sha256: string }

/** Says which of the user's own k3s binaries a plan installs, and warns if it installs others instead. */
export const binarySourceLines = (
  { phases }: PlanResponse,
  given: readonly GivenBinary[] = [],
): readonly string[] => {
  const installs = phases.flatMap(({ lines }) => lines).filter(({ kind }) => kind === 'binary.install')
  const lines = installs.flatMap(({ does: { args } }) => {
    const { version = '', origin, sha256 } = args
    const file = given.find((one) => one.sha256 === sha256)
    const source = origin === 'file' ? 'a file on the hosts' : "a file in the coordinator's cache"
    const from = `k3s ${String(version)} comes from ${file === undefined ? source : `your file ${file.path}`}`
    if (sha256 !== undefined) return [`${from}, with SHA-256 ${String(sha256)}`]
    return origin === 'release' && given.length > 0
      ? [
          `Your file isn't used: the spec has the hosts download k3s ${String(version)}. To use it, set k3s.version to the file's version and k3s.origin to cache.`,
        ]
      : []
  })
  return [...new Set(lines)]
}
