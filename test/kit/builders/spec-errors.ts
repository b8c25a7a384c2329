import { parseSpec } from '@drover/protocol/spec'

export const VALID_SPEC = `cluster: prod
k3s: { version: v1.36.2+k3s1, origin: release }
datastore: sqlite
servers: { count: 1, spread: site }
agents: { select: { role: worker } }
network: { node: 10.0.0.0/24 }
apiEndpoint: 10.0.0.11
options: { disable: [traefik] }
`

/** Parses a spec and returns its errors as `LINE:COLUMN PATH: REASON`. */
export const specErrorsOf = (text: string): readonly string[] =>
  parseSpec(text).faults.map(({ line, column, path, reason }) => `${line}:${column} ${path}: ${reason}`)

/** Returns `VALID_SPEC` with one line appended. */
export const validSpecWithLine = (line: string): string => `${VALID_SPEC}${line}\n`

/** Returns `VALID_SPEC` with `from` replaced by `to`. Throws if it doesn't contain `from`. */
export const validSpecReplacing = (from: string, to: string): string => {
  if (!VALID_SPEC.includes(from)) throw new Error(`${from} is not in the spec`)
  return VALID_SPEC.replace(from, to)
}
