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

/** What ssh logs about a changed host key, also if its config lets it connect anyway. */
export const HOST_KEY_CHANGED = 'REMOTE HOST IDENTIFICATION HAS CHANGED'

/** ssh knows another key for the host. */
export class HostKeyChangedError extends CliError {}

/** Returns the names under which known_hosts may have the old key: the host's name, and its address. */
const knownHostsNamesIn = (log: string): readonly string[] => {
  const [, host, port = '22'] = /Authenticating to (\S+):(\d+) /.exec(log) ?? []
  const address = /Connecting to \S+ \[(\S+)\] port/.exec(log)?.[1]
  const own = [...new Set([host, address])]
    .filter((name) => name !== undefined)
    .map((name) => (port === '22' ? name : `[${name}]:${port}`))
  // The key may be that of a jump host, or be saved under an alias.
  const named = (
    /^(?:\w+ h|H)ost key for (\S+) has changed/m.exec(log) ?? /using hostkeyalias: (\S+)/.exec(log)
  )?.[1]
  return named === undefined || named === own[0] ? own : [named]
}

const hostKeyChangedError = (host: string, login: string, log: string): CliError => {
  const names = knownHostsNamesIn(log)
  const file = /^Offending \S+ key in (.+):\d+/m.exec(log)?.[1]
  const forget = names.map((name) =>
    shellLine(['ssh-keygen', ...(file === undefined ? [] : ['-f', file]), '-R', name]),
  )
  const [, type = 'ed25519', fingerprint = 'what ssh shows'] =
    /fingerprint for the (\w+) key sent by the remote host is\s+(\S+)\./.exec(log) ?? []
  return new HostKeyChangedError(
    1,
    `${host}: the host key of ${names[0] ?? host} has changed, so Drover doesn't connect`,
    {
      remedy: `A reinstall causes this, but so does an intercepted connection. On the machine's console, check that \`ssh-keygen -lf /etc/ssh/ssh_host_${type.toLowerCase()}_key.pub\` prints ${fingerprint}. If it does, replace the old key as follows, and run this command again: ${[...forget, `${login} true`].join(' && ')}`,
    },
  )
}

/** Explains why ssh couldn't log in. `login` is the shell line that logs in to the host. */
export const connectError = (host: string, login: string, stderr: string): CliError => {
  if (stderr.includes(HOST_KEY_CHANGED)) return hostKeyChangedError(host, login, stderr)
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
