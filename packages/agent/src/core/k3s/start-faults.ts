import type { ErrorCode } from '@drover/protocol'

/**
 * A k3s startup failure found in its log. `explanation` is for users, and is empty if the log line is clear
 * enough.
 */
export type K3sStartFault = { readonly code: ErrorCode; readonly line: string; readonly explanation: string }

/** `minOccurrences` is the number of matching lines needed before the fault is reported. */
type FaultPattern = {
  readonly code: ErrorCode
  readonly pattern: RegExp
  readonly minOccurrences: number
  readonly explanation?: string
}

const NEWER_FILES_ERROR = /newer than datastore and could cause/

/** Returns true if k3s exited because files on disk are newer than the datastore and must be removed first. */
export const isNewerThanDatastoreError = (message: string | null): boolean =>
  message !== null && NEWER_FILES_ERROR.test(message)

/** Error lines observed from k3s v1.36, ordered from most to least specific. */
const FAULT_PATTERNS: readonly FaultPattern[] = [
  {
    code: 'k3s.bootstrap-cut',
    pattern: /no bootstrap data found in datastore|failed to read consistent index/,
    minOccurrences: 1,
  },
  {
    code: 'k3s.token',
    pattern:
      /token CA hash does not match|encrypted with different token|invalid token|failed to normalize token|token is required|--token is required/,
    minOccurrences: 1,
  },
  { code: 'k3s.newer-files', pattern: NEWER_FILES_ERROR, minOccurrences: 1 },
  { code: 'k3s.token', pattern: /level=fatal.*not authorized/, minOccurrences: 1 },
  {
    code: 'k3s.token',
    pattern: /server is not ready:.*not authorized|Failed to validate connection to cluster.*not authorized/,
    minOccurrences: 3,
  },
  { code: 'k3s.start', pattern: /Node password rejected/, minOccurrences: 3 },
  { code: 'k3s.port', pattern: /(?:level=fatal|panic).*address already in use/, minOccurrences: 1 },
  // Errors that occur while a k3s server joins an existing cluster.
  {
    code: 'k3s.node-name',
    pattern: /duplicate node name found/,
    minOccurrences: 1,
    explanation: 'another etcd member has the same Node name',
  },
  {
    code: 'k3s.mismatch',
    pattern: /level=fatal.*critical configuration value mismatch/,
    minOccurrences: 1,
    explanation: 'settings differ that must be the same on all servers',
  },
  {
    code: 'k3s.removed',
    pattern:
      /This node has been removed from the cluster|"msg":"server error","error":"the member has been permanently removed/,
    minOccurrences: 1,
    explanation: 'its etcd member has been removed in the meantime',
  },
  {
    code: 'k3s.join',
    pattern: /etcd cluster join failed/,
    minOccurrences: 2,
    explanation: "etcd doesn't accept it as a member",
  },
  {
    code: 'k3s.unreached',
    pattern:
      /level=fatal.*(?:failed to get CA certs|failed to bootstrap cluster data: .*dial tcp (?!127\.|\[::1\]))/,
    minOccurrences: 3,
    explanation: "the server it joins through isn't responding",
  },
  {
    code: 'k3s.start',
    pattern: /level=fatal.*(?:yaml:|flag provided but not defined|no default routes found)/,
    minOccurrences: 1,
  },
  // A k3s component exited and took k3s down. This often happens after k3s told systemd that it is ready, and
  // with exit code 0.
  {
    code: 'k3s.start',
    pattern: /failed to validate kubelet (?:configuration|flags)|invalid kernel flag/,
    minOccurrences: 1,
  },
  { code: 'k3s.start', pattern: /level=error msg="Shutdown request received: /, minOccurrences: 2 },
  { code: 'k3s.start', pattern: /level=fatal/, minOccurrences: 3 },
]

const NEWER = /msg="([^"]+) newer than datastore and could cause/

/** Parses the files that k3s's log reports as newer than the datastore's versions. */
export const parseFilesNewerThanDatastore = (log: string): readonly string[] =>
  NEWER.exec(log)?.[1]?.split(', ') ?? []

const MISMATCHED = /critical configuration mismatched: ([\w.[\]-]+)/

/** Lists the mismatched settings that k3s logs one by one before it exits. */
const mismatchedSettings = (lines: readonly string[]): string => {
  const named = lines.flatMap((line) => MISMATCHED.exec(line)?.[1] ?? [])
  return named.length === 0 ? '' : ` (${[...new Set(named)].join(', ')})`
}

/**
 * Returns the startup fault that a k3s log shows, or null if there is none yet. Less specific lines must
 * repeat before they count.
 */
export const findK3sStartFault = (lines: readonly string[]): K3sStartFault | null => {
  for (const { code, pattern, minOccurrences, explanation = '' } of FAULT_PATTERNS) {
    const found = lines.filter((line) => pattern.test(line))
    const line = found.at(-1)
    if (line !== undefined && found.length >= minOccurrences)
      return {
        code,
        line,
        explanation: code === 'k3s.mismatch' ? explanation + mismatchedSettings(lines) : explanation,
      }
  }
  return null
}

const LOG_MESSAGE = /level=(?:info|warning|error|fatal) msg="((?:[^"\\]|\\.)*)"/

/** Returns the last message in a k3s log, truncated to 200 characters. */
export const lastLogMessage = (lines: readonly string[]): string =>
  (lines.map((line) => LOG_MESSAGE.exec(line)?.[1]).findLast((message) => message !== undefined) ?? '')
    .replaceAll(/\\(.)/g, '$1')
    .slice(0, 200)
