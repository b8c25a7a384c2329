import { shellLine } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { mayLackLocalNetwork, withLocalNetworkAdvice } from '../local-network.ts'

/** What ssh logs when sshd refuses to forward a connection. */
export const FORWARDING_PROHIBITED = 'open failed: administratively prohibited'
const ALLOW_FORWARDING =
  'set "AllowTcpForwarding local" in its sshd_config, check that DisableForwarding, PermitOpen and the options of your key allow it too, and reload sshd'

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

/** Explains why ssh couldn't log in. `login` is the shell line that logs in to the host. */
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
  if (stderr.includes(FORWARDING_PROHIBITED))
    return new CliError(1, `${host}: the sshd of its jump host refuses to forward the connection`, {
      remedy: `On the jump host, ${ALLOW_FORWARDING}. To test the connection: ${login} true`,
    })
  const cause = causeIn(stderr)
  const address = /connect to host (\S+) port/.exec(cause)?.[1]
  return /Permission denied|Too many authentication failures/.test(cause)
    ? new CliError(1, `${host}: ssh can't log in: ${cause}`, {
        remedy: `Check the user name, and name your key with --identity FILE. To test the login: ${login} true`,
      })
    : new CliError(1, `${host} is unreachable: ${cause}`, {
        remedy: withLocalNetworkAdvice(
          address !== undefined && mayLackLocalNetwork(address, cause),
          `Check its address and that it is running. To test the connection: ${login} true`,
        ),
      })
}

/** sshd doesn't let this user forward a port. */
export class ForwardingRefusedError extends CliError {}

export const forwardingRefusedError = (host: string, to: string): CliError =>
  new ForwardingRefusedError(1, `${host}: sshd refuses to forward a connection to ${to}`, {
    remedy: `Open that port to this machine. Or, on that host, ${ALLOW_FORWARDING}.`,
  })

export const sessionRefusedError = (host: string, login: string): CliError =>
  new CliError(1, `${host}: sshd accepts the login, but refuses to open a session`, {
    remedy: `Set MaxSessions to 1 or more in its sshd_config, and reload sshd. To test it: ${login} true`,
  })
