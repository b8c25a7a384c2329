/** systemd or k3s logs that a new k3s process begins. */
const START = /^Starting (?:k3s|Lightweight Kubernetes)|msg="Starting k3s/
/** Someone has asked systemd to stop or restart k3s. */
const STOP = /^Stopping (?:k3s|Lightweight Kubernetes)/
/** k3s has got past everything that it retries during startup. */
const CONNECTED_LOG_LINE = /is up and running|msg="Running kubelet /

/**
 * k3s or a component logs why the process is about to exit. A failed component often ends k3s with exit code
 * 0, and after k3s has signalled readiness to systemd.
 */
const EXIT =
  /level=fatal|level=error msg="Shutdown request received: |^(?:panic: |Error: |Incorrect Usage|F\d{4} )|"level":"(?:fatal|panic)"|Failed to (?:start ContainerManager|start cAdvisor|listen and serve)|This node has been removed from the cluster|"msg":"server error","error":"the member has been permanently removed/
/** systemd logs that the process has ended or couldn't be run. */
const UNIT_FAILURE =
  /^k3s(?:-agent)?\.service: (?:(?:Main|Control) process exited|Failed|Scheduled restart job|Start request repeated)/
/** k3s logs an error and tries again. */
const RETRY =
  /server is not ready: |Failed to (?:validate connection to cluster|ping database|test etcd connection)|Waiting for (?:file|other members) /
/** Details that k3s logs before it exits, and the end of its wait for etcd. */
const DETAIL = /critical configuration mismatched: |ETCD server is now running/

export const isExitLine = (line: string): boolean => EXIT.test(line)
export const isRetryLine = (line: string): boolean => RETRY.test(line) && !EXIT.test(line)
export const isUnitFailureLine = (line: string): boolean => UNIT_FAILURE.test(line)

/** False for the hundreds of lines in a k3s log that say nothing about why it isn't up. */
export const isDiagnosticLine = (line: string): boolean =>
  [START, STOP, CONNECTED_LOG_LINE, EXIT, UNIT_FAILURE, RETRY, DETAIL].some((pattern) => pattern.test(line))

/**
 * Splits a unit's log into the diagnostic lines of each k3s process, oldest first. It leaves out everything
 * before the last requested stop, what k3s logs while it stops, and errors that a retry has overcome.
 */
export const splitByProcess = (lines: readonly string[]): readonly (readonly string[])[] => {
  const stop = lines.findLastIndex((line) => STOP.test(line))
  const begin = stop === -1 ? 0 : lines.findIndex((line, at) => at > stop && START.test(line))
  let earlier: string[][] = []
  let current: string[] = []
  for (const line of begin === -1 ? [] : lines.slice(begin)) {
    if (START.test(line)) {
      earlier = [...earlier, current]
      current = []
    } else if (CONNECTED_LOG_LINE.test(line)) current = current.filter((one) => !isRetryLine(one))
    else if (isDiagnosticLine(line)) current.push(line)
  }
  return [...earlier, current]
}

/** True if the newest k3s process in a log has logged that it is exiting. */
export const isExiting = (lines: readonly string[]): boolean =>
  splitByProcess(lines).at(-1)?.some(isExitLine) === true

const LOG_MESSAGE = /level=(?:info|warning|error|fatal) msg="((?:[^"\\]|\\.)*)"/

const unescape = (text: string): string => text.replaceAll(/\\(.)/g, '$1')

/** Returns the last message in a k3s log, truncated to 200 characters. */
export const lastLogMessage = (lines: readonly string[]): string =>
  unescape(
    lines.map((line) => LOG_MESSAGE.exec(line)?.[1]).findLast((message) => message !== undefined) ?? '',
  ).slice(0, 200)

const ETCD_MESSAGE = /"msg":"((?:[^"\\]|\\.)*)"/
const ERROR_FIELD = /\b(?:err(?:or)?=|error":)"((?:[^"\\]|\\.)*)"/
const KLOG_HEADER = /^[EFIW]\d{4} [\d:.]+ +\d+ \S+\] /

/** Returns the text of a line from k3s, etcd, a Kubernetes component or systemd, without its timestamp. */
export const messageOf = (line: string): string => {
  const message = (LOG_MESSAGE.exec(line) ?? ETCD_MESSAGE.exec(line))?.[1]
  if (message === undefined) return line.replace(KLOG_HEADER, '').replace(/^time="[^"]*" /, '')
  const error = ERROR_FIELD.exec(line)?.[1]
  const text = unescape(error === undefined ? message : `${message}: ${error}`)
  // k3s quotes the reason for a shutdown twice.
  return text.startsWith('Shutdown request received') ? unescape(text) : text
}

const MAX_FATAL_LENGTH = 400

/**
 * Returns the message of the last `level=fatal` line in a k3s journal, unquoted and truncated to 400
 * characters, or null if there is none.
 */
export const lastFatalLine = (text: string): string | null => {
  const line = text.split('\n').findLast((one) => /\blevel=fatal\b/.test(one))
  if (line === undefined) return null
  const quoted = /\bmsg="((?:[^"\\]|\\.)*)"/.exec(line)?.[1]
  if (quoted !== undefined) return quoted.replaceAll(/\\(.)/g, '$1').slice(0, MAX_FATAL_LENGTH)
  return (/\bmsg=(\S+)/.exec(line)?.[1] ?? line.trim()).slice(0, MAX_FATAL_LENGTH)
}
