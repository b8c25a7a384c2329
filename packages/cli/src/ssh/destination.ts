import { isIPv6 } from 'node:net'
import { CliError } from '../cli-error.ts'
import { sanitizeLine } from '../sanitize-text.ts'

/** A host as the user typed it, and the arguments that name it to ssh. */
export type Destination = { readonly text: string; readonly args: readonly string[] }

/**
 * ssh expands user and host names into the shell lines of `ProxyCommand` and `Match exec`, so neither may
 * contain a shell's special characters, or begin like an option.
 */
const DESTINATION_PATTERN = /^(?:(\w[\w.@+-]*)@)?(\w[\w.+-]*|\[[\da-f:.]+(?:%\w+)?\])(?::([1-9]\d{0,4}))?$/i

const withBrackets = (text: string): string => {
  const host = text.slice(text.lastIndexOf('@') + 1)
  return isIPv6(host) ? `${text.slice(0, -host.length)}[${host}]` : text
}

/** Parses `[user@]host[:port]`, with or without `ssh://`. The host may be an alias of the ssh config. */
export const parseDestination = (text: string): Destination => {
  const [, user, host, port] =
    DESTINATION_PATTERN.exec(withBrackets(text.replace(/^ssh:\/\/(.*?)\/?$/, '$1'))) ?? []
  if (host === undefined || Number(port) > 65_535)
    throw new CliError(2, `${sanitizeLine(JSON.stringify(text.slice(0, 100)))} isn't a host`, {
      remedy:
        'Name each host as you would to ssh, with spaces between them: root@10.0.0.11, ada@node-1:2222, or an alias from ~/.ssh/config.',
    })
  const name = `${user === undefined ? '' : `${user}@`}${host.replaceAll(/[[\]]/g, '')}`
  return { text, args: [...(port === undefined ? [] : ['-p', port]), name] }
}

/**
 * Changes a login that names a host's old address to the new address. ssh keeps checking the host key that it
 * saved for the original address, even if another machine has that address now.
 */
export const withNewAddress = (
  login: Destination,
  { from, to }: { readonly from: string; readonly to: string },
): Destination => {
  const options = login.args.slice(0, -1)
  const name = login.args.at(-1) ?? ''
  if (name.slice(name.lastIndexOf('@') + 1) !== from) return login
  const port = options.includes('-p') ? options[options.indexOf('-p') + 1] : '22'
  const alias = port === '22' ? from : `[${from}]:${port ?? ''}`
  const hasAlias = options.some((option) => option.startsWith('HostKeyAlias='))
  return {
    text: login.text.replace(from, to),
    args: [...(hasAlias ? [] : ['-o', `HostKeyAlias=${alias}`]), ...options, name.replace(from, to)],
  }
}
