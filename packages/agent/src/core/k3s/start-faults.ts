import { type ErrorCode, K3S_LAYOUT } from '@drover/protocol'
import { isExitLine, isRetryLine, isUnitFailureLine, messageOf, splitByProcess } from './log-lines.ts'

/** Why k3s doesn't come up, according to its log. */
export type K3sStartFault = {
  /** The reason that `describeCause` has a text for. */
  readonly reason: string
  /** The code with which a step fails. Null if a step keeps waiting, because another host may be the cause. */
  readonly code: ErrorCode | null
  /** The file, port or option concerned, if the log names it. */
  readonly subject?: string
  /** The log message that shows the fault. */
  readonly message: string
}

type FaultPattern = Pick<K3sStartFault, 'reason'> & {
  /** Matches a log message. Its first group that matches is the subject. */
  readonly pattern: RegExp
  /** Defaults to `k3s.start`. */
  readonly code?: ErrorCode | null
  /**
   * How often k3s must log the message before it counts as a fault. Defaults to 1, or to 3 for an error that
   * k3s retries.
   */
  readonly min?: number
  /** Builds the subject from the pattern's group and the process's other messages. */
  readonly subject?: (group: string, messages: readonly string[]) => string
}

const NEWER_FILES_ERROR = /([^\s"]+(?:, [^\s"]+)*) newer than datastore and could cause/

/** Returns true if k3s exited because files on disk are newer than the datastore and must be removed first. */
export const isNewerThanDatastoreError = (message: string | null): boolean =>
  message !== null && NEWER_FILES_ERROR.test(message)

/** Parses the files that k3s's log reports as newer than the datastore's versions. */
export const parseFilesNewerThanDatastore = (log: string): readonly string[] =>
  NEWER_FILES_ERROR.exec(log)?.[1]?.split(', ') ?? []

/** Lists the mismatched settings that k3s logs one by one before it exits. */
const mismatchedSettings = (_group: string, messages: readonly string[]): string => {
  const named = messages.flatMap((text) => /critical configuration mismatched: (\S+)/.exec(text)?.[1] ?? [])
  return [...new Set(named)].join(', ') || 'some settings'
}

const binary = (): string => K3S_LAYOUT.binary
const dataFolder = (): string => K3S_LAYOUT.data

/** The errors of k3s v1.36 and systemd. If one k3s process logs several, the first in this list is the cause. */
const FAULT_PATTERNS: readonly FaultPattern[] = [
  // Faults of the host. These come first, because they also cause most of the errors below.
  { reason: 'OutOfMemory', pattern: /result 'oom-kill'/, min: 2 },
  { reason: 'InotifyExhausted', pattern: /inotify.*(?:too many open files|no space left)/ },
  {
    reason: 'DiskFull',
    pattern: /no space left on device|database or disk is full|disk quota exceeded/,
    subject: dataFolder,
  },
  {
    reason: 'DiskReadOnly',
    pattern: /read-only file system|attempt to write a readonly database/,
    subject: dataFolder,
  },
  {
    reason: 'DataNotExecutable',
    pattern:
      /exec \S+\/k3s\/data\/.*permission denied|exec: \S+k3s-(?:server|agent)\S+ executable file not found/,
  },
  { reason: 'BinaryNotExecutable', pattern: /\.service: Failed.*k3s: Permission denied/, subject: binary },
  { reason: 'BinaryDamaged', pattern: /\.service: Failed.*k3s: Exec format error/, subject: binary },
  {
    reason: 'PortInUse',
    code: 'k3s.port',
    pattern: /:(\d+): bind: address already in use|address already in use/,
    subject: (port) => (port === '' ? 'one of its ports' : `port ${port}`),
  },
  { reason: 'NoDefaultRoute', pattern: /no default routes found|unable to select an IP from default routes/ },
  {
    reason: 'InterfaceMissing',
    pattern:
      /(?:unable to find|can't find ip for|failed to get ip from) interface ([\w.-]+)|interface ([\w.-]+) does not have a correct global/,
  },
  {
    reason: 'NodeAddressMissing',
    pattern:
      /bind: cannot assign requested address|no such network interface|this server is (?:a )?not a member of the etcd cluster/,
  },
  {
    reason: 'CgroupsUnusable',
    pattern: /failed to find \w+ cgroup|unhandled cgroup mode|not run on a host using cgroup v1/,
  },
  { reason: 'KernelDefaultsChanged', pattern: /invalid kernel flag: ([\w/]+)/ },

  // Tokens, certificates and the datastore.
  {
    reason: 'DatastoreDamaged',
    code: 'k3s.bootstrap-cut',
    pattern: /no bootstrap data found in datastore|failed to read consistent index/,
  },
  {
    reason: 'DatastoreDamaged',
    pattern:
      /database disk image is malformed|file is not a database|failed to open database|invalid database|crc mismatch|\bwal: |walpb: |failed to (?:open|read) WAL|failed to recover v3 backend|freepages: |page \d+ already freed|Page expected to be|invalid (?:freelist )?page|data inconsistency with peers/,
  },
  { reason: 'DatastoreLocked', pattern: /database is locked/, min: 3 },
  {
    reason: 'DatastoreUnreachable',
    code: null,
    pattern: /Failed to ping database.*(?:dial |failed to connect)/,
  },
  { reason: 'CAMismatch', code: 'k3s.token', pattern: /token CA hash does not match/, min: 1 },
  // From v1.36.5 and v1.37.1 on, k3s trusts only the token's CA, so it never gets to compare the hashes. This
  // can also happen once while a virtual IP moves between servers that are changing their CA.
  {
    reason: 'CAMismatch',
    code: 'k3s.token',
    pattern: /CA cert validation failed: .*unknown authority/,
    min: 3,
  },
  {
    reason: 'TokenRejected',
    code: 'k3s.token',
    pattern: /encrypted with different token|invalid token|failed to normalize (?:server )?token/,
    min: 1,
  },
  { reason: 'TokenRejected', code: 'k3s.token', pattern: /not authorized/ },
  {
    reason: 'TokenMissing',
    code: 'k3s.token',
    pattern: /token is required|token must not be empty|Waiting for file \S*token\S* to be created/,
    min: 1,
  },
  { reason: 'FilesNewerThanDatastore', code: 'k3s.newer-files', pattern: NEWER_FILES_ERROR },
  { reason: 'NodePasswordRejected', pattern: /Node password rejected/ },
  { reason: 'CertificateNotYetValid', code: null, pattern: /not yet valid: current time \S+ is before/ },
  { reason: 'CertificateExpired', code: null, pattern: /certificate has expired|tls: expired certificate/ },
  { reason: 'CAMismatch', code: null, pattern: /certificate signed by unknown authority/ },

  // Joining a cluster.
  { reason: 'DuplicateNodeName', code: 'k3s.node-name', pattern: /duplicate node name found/ },
  {
    reason: 'SettingsMismatch',
    code: 'k3s.mismatch',
    pattern: /critical configuration value mismatch/,
    subject: mismatchedSettings,
  },
  {
    reason: 'MemberRemoved',
    code: 'k3s.removed',
    pattern: /This node has been removed from the cluster|the member has been permanently removed/,
  },
  { reason: 'EtcdJoinFailed', code: 'k3s.join', pattern: /etcd cluster join failed/, min: 2 },
  {
    reason: 'ServerUnreachable',
    code: null,
    pattern: /^(?:Failed to validate connection to cluster|Waiting to retrieve.*failed to get CA certs)/,
  },
  {
    reason: 'ServerUnreachable',
    code: 'k3s.unreached',
    pattern: /failed to get CA certs|failed to bootstrap cluster data: .*dial tcp (?!127\.|\[::1\])/,
    min: 3,
  },

  // Settings. k3s retries a broken registries.yaml, and exits on a broken config file without naming it.
  {
    reason: 'InvalidConfig',
    pattern: /server is not ready: .*yaml: /,
    subject: () => '/etc/rancher/k3s/registries.yaml',
  },
  { reason: 'InvalidConfig', pattern: /^(?:Error: )?yaml: / },
  {
    reason: 'InvalidOption',
    pattern:
      /(?:unknown flag|flag provided but not defined|bad flag syntax): -*([\w.-]+)|invalid (?:argument|(?:boolean )?value) .* for (?:flag )?"?(?:-\w, )?-+([\w.-]+)/,
    subject: (name) => `the option --${name}`,
  },
  {
    reason: 'InvalidOption',
    pattern:
      /((?:kubelet|kube-proxy|apiserver|scheduler|controller-manager) exited: .*(?:failed to (?:validate|load|parse|set feature)|invalid|unrecognized|unknown|unsupported|must |no such file).*?)"?$/,
    subject: (error) => `an option of the ${error.replace(' exited', '')}`,
  },
  {
    reason: 'InvalidOption',
    pattern: /^Error: invalid (?!token)([a-z]+(?:-[a-z]+)+)/,
    subject: (name) => `the option --${name}`,
  },
  { reason: 'ContainerdFailing', pattern: /containerd exited|failed to start container runtime/, min: 2 },
  // systemd exits with 200 to 245 if it can't set up a command.
  {
    reason: 'UnitCommandFailing',
    pattern: /Control process exited|Main process exited, code=exited, status=2[0-4]\d\/[A-Z]/,
    min: 3,
  },

  // An unknown cause is described by k3s's last error, or else by systemd's.
  { reason: 'CrashLoop', pattern: /^(Shutdown request received: .*)/, min: 2 },
]

/** After this many exits, any error counts. */
const MAX_EXITS = 3

const isFaultLine = (line: string): boolean =>
  isExitLine(line) || isRetryLine(line) || isUnitFailureLine(line)

const MAX_SUBJECT_LENGTH = 200

const describeFault = (entry: FaultPattern, line: string, process: readonly string[]): K3sStartFault => {
  const message = messageOf(line)
  const group = entry.pattern.exec(message)?.slice(1).find(Boolean) ?? ''
  const subject = entry.subject?.(group, process.map(messageOf)) ?? group
  return {
    reason: entry.reason,
    code: entry.code === undefined ? 'k3s.start' : entry.code,
    ...(subject === '' ? {} : { subject: subject.slice(0, MAX_SUBJECT_LENGTH) }),
    message,
  }
}

/** Returns the index in `FAULT_PATTERNS` of the first pattern that a line matches, or -1. */
const patternIndexOf = (line: string): number => {
  if (!isFaultLine(line)) return -1
  const message = messageOf(line)
  return FAULT_PATTERNS.findIndex(({ pattern }) => pattern.test(message))
}

type Match = { readonly index: number; readonly line: string }

const matchesIn = (lines: readonly string[]): readonly Match[] =>
  lines.map((line) => ({ index: patternIndexOf(line), line })).filter(({ index }) => index !== -1)

const hasExited = (process: readonly string[]): boolean =>
  process.some((line) => isExitLine(line) || isUnitFailureLine(line))

/** Returns the fault that a running k3s keeps retrying. Only its latest error counts. */
const retriedFault = (process: readonly string[]): K3sStartFault | null => {
  const matches = matchesIn(process.filter(isRetryLine))
  const last = matches.at(-1)
  const entry = FAULT_PATTERNS[last?.index ?? -1]
  if (last === undefined || entry === undefined) return null
  const count = matches.filter(({ index }) => index === last.index).length
  return count >= (entry.min ?? 3) ? describeFault(entry, last.line, process) : null
}

const unknownFault = (process: readonly string[]): K3sStartFault => {
  const line = process.find(isExitLine) ?? process.find((one) => one.includes('Main process exited'))
  const message = line === undefined ? 'it logs no error' : messageOf(line)
  return { reason: 'CrashLoop', code: 'k3s.start', subject: message.slice(0, MAX_SUBJECT_LENGTH), message }
}

/** Returns why the last of these k3s processes exited, if that has happened often enough to count. */
const exitFault = (exited: readonly (readonly string[])[], isDown: boolean): K3sStartFault | null => {
  const process = exited.at(-1)
  if (process === undefined) return null
  const lines = exited.flat().filter((line) => !isRetryLine(line))
  const isCertain =
    isDown ||
    Math.max(exited.length, lines.filter((line) => line.includes('level=fatal')).length) >= MAX_EXITS
  const [best] = matchesIn(process.filter((line) => !isRetryLine(line))).toSorted((a, b) => a.index - b.index)
  const entry = best && FAULT_PATTERNS[best.index]
  if (best === undefined || entry === undefined) return isCertain ? unknownFault(process) : null
  const count = matchesIn(lines).filter(({ index }) => index === best.index).length
  return isCertain || count >= (entry.min ?? 1) ? describeFault(entry, best.line, process) : null
}

/**
 * Returns the fault that a k3s unit's log shows, or null if there is none yet. The cause comes from the
 * newest process that failed, and an error that may be temporary must repeat first. `isDown` means that
 * systemd already shows a crash loop or has given up, so that any error counts.
 */
export const findK3sStartFault = (lines: readonly string[], isDown = false): K3sStartFault | null => {
  const processes = splitByProcess(lines)
  return retriedFault(processes.at(-1) ?? []) ?? exitFault(processes.filter(hasExited), isDown)
}

/** True if the newest k3s process in a log is still waiting for its etcd member to work. */
export const isWaitingForEtcd = (lines: readonly string[]): boolean => {
  const process = splitByProcess(lines).at(-1) ?? []
  const last = lines.findLast((line) =>
    /etcd connection|other members|ETCD server is|Starting k3s/.test(line),
  )
  return !hasExited(process) && /Failed to test etcd connection|Waiting for other members/.test(last ?? '')
}
