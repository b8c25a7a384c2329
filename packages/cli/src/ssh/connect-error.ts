import { shellLine } from '@drover/protocol'
import { CliError } from '../cli-error.ts'

const NOISE = /^(?:debug\d:|OpenSSH_|Authenticated |Transferred: |Bytes per |Warning: Permanently added|\s*$)/
/** What ssh adds after the line that has the cause. */
const CONSEQUENCE = /^(?:kex_exchange_identification|Connection closed by UNKNOWN|stdio forwarding failed)/

const causeIn = (stderr: string): string => {
  const lines = stderr.split(/\r?\n/).filter((line) => !NOISE.test(line))
  return (
    lines.findLast((line) => !CONSEQUENCE.test(line)) ??
    'the connection was closed, by the host or a jump host'
  )
}

/** Explains why ssh couldn't open a session. `login` is the shell line that logs in to the host. */
export const connectError = (host: string, login: string, stderr: string): CliError => {
  const changed = /^(?:\w+ h|H)ost key for (\S+) has changed/m.exec(stderr)?.[1]
  if (changed !== undefined) {
    const file = /^Offending \S+ key in (.+):\d+/m.exec(stderr)?.[1]
    const forget = shellLine(['ssh-keygen', ...(file === undefined ? [] : ['-f', file]), '-R', changed])
    return new CliError(1, `${host}: the host key of ${changed} has changed, so ssh refuses to connect`, {
      remedy: `Someone may be intercepting the connection. If you reinstalled the machine, remove the old key and verify the new one: ${forget} && ${login} true`,
    })
  }
  if (stderr.includes('Host key verification failed'))
    return new CliError(1, `${host}: ssh doesn't trust its host key yet`, {
      remedy: `Verify the key and accept it: ${login} true`,
    })
  const cause = causeIn(stderr)
  return /Permission denied|Too many authentication failures/.test(cause)
    ? new CliError(1, `${host}: ssh can't log in: ${cause}`, {
        remedy: `Check the user name, and name your key with --identity FILE. To test the login: ${login} true`,
      })
    : new CliError(1, `${host} is unreachable: ${cause}`, {
        remedy: `Check its address and that it is running. To test the connection: ${login} true`,
      })
}
