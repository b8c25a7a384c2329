/** Severities as k3s prints them. */
export type LogLevel = 'info' | 'warning' | 'error' | 'fatal'

/** Writes one log line to standard error. */
export type Log = (level: LogLevel, message: string, fields?: Readonly<Record<string, string>>) => void

const PLAIN = /^[A-Za-z0-9\-._/@^+]*$/

const quoted = (text: string): string => (PLAIN.test(text) ? text : JSON.stringify(text))

/** Formats a line in the logrus text format: `time="…Z" level=info msg="…"`. */
export function formatLogLine(
  at: Date,
  level: LogLevel,
  rest: { message: string; fields: Readonly<Record<string, string>> },
): string {
  const fields = Object.entries(rest.fields).map(([key, value]) => ` ${key}=${quoted(value)}`)
  return `time="${at.toISOString().slice(0, 19)}Z" level=${level} msg=${quoted(rest.message)}${fields.join('')}\n`
}

/** A log that writes to the given sink (standard error in the executable). */
export function makeLog(write: (text: string) => void): Log {
  return (level, message, fields = {}) => write(formatLogLine(new Date(), level, { message, fields }))
}

/** Makes the process exit with this code without further output. The thrower has already logged the reason. */
export class ExitError extends Error {
  override readonly name = 'Ended'
  readonly code: number
  constructor(code: number) {
    super(`exit code ${code}`)
    this.code = code
  }
}

/** Makes the process log a `level=fatal` line and exit with code 1, like k3s. */
export class FatalError extends Error {
  override readonly name = 'Fatal'
}
