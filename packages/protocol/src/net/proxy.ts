import { tryOr } from '../base/try-or.ts'
import { cidrContains, parseAddress, parseCidr } from './cidr.ts'

/**
 * An HTTP proxy, reached over TLS if `secure` is set. `login` is `name:password` and is sent only to the
 * proxy.
 */
export type ProxyServer = {
  readonly secure: boolean
  readonly host: string
  readonly port: number
  readonly login: string | null
}

/** The unparsed HTTP proxy, HTTPS proxy and NO_PROXY settings. */
export type ProxySettings = { readonly http: string; readonly https: string; readonly except: string }

/**
 * A connection's destination in URL form: the protocol includes its colon, and IPv6 addresses are in
 * brackets.
 */
export type ProxyTarget = { readonly protocol: string; readonly hostname: string; readonly port: string }

/** A proxy or its setting is at fault, rather than the destination. */
export class ProxyError extends Error {}

/** The ports that curl assumes for a proxy URL without one. */
const DEFAULT_PROXY_PORTS = { http: 1080, https: 443 } as const

/**
 * Reads HTTPS_PROXY, HTTP_PROXY, ALL_PROXY and NO_PROXY like curl does: the lower-case variables take
 * precedence.
 */
export const proxySettingsFromEnv = (
  environment: Readonly<Record<string, string | undefined>>,
): ProxySettings => {
  const read = (name: string): string => (environment[name.toLowerCase()] ?? environment[name] ?? '').trim()
  const all = read('ALL_PROXY')
  return {
    http: read('HTTP_PROXY') || all,
    https: read('HTTPS_PROXY') || all,
    except: read('NO_PROXY'),
  }
}

const ADDRESS = /^(?:(https?):\/\/)?(?:(?!\w+:\/\/)(.*)@)?(\[[\da-f:.]+\]|[\w.-]+)(?::(\d{1,5}))?\/*$/i

/** Parses a proxy URL. Returns null if it is invalid or not an HTTP proxy. */
export const parseProxy = (text: string): ProxyServer | null => {
  const [, scheme = 'http', login, host = '', port] = ADDRESS.exec(text) ?? []
  if (host === '' || Number(port ?? 1) > 65_535) return null
  const secure = scheme.toLowerCase() === 'https'
  return {
    secure,
    host: host.replace(/^\[|\]$/g, ''),
    port: port === undefined ? DEFAULT_PROXY_PORTS[secure ? 'https' : 'http'] : Number(port),
    login: login === undefined ? null : tryOr(() => decodeURIComponent(login), login),
  }
}

/** Formats a proxy's URL for display, without its credentials. */
export const formatProxyUrl = ({ secure, host, port }: ProxyServer): string =>
  `${secure ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${String(port)}`

/**
 * Returns the proxy to use for a destination, or null to connect directly. Loopback is never proxied. Throws
 * ProxyError for an unusable proxy setting, without echoing its value.
 */
export const proxyFor = (target: ProxyTarget, { http, https, except }: ProxySettings): ProxyServer | null => {
  const isPlain = target.protocol === 'http:'
  const text = isPlain ? http : https
  if (text === '' || matchesNoProxy(target, `localhost 127.0.0.0/8 ::1 ${except}`)) return null
  const proxy = parseProxy(text)
  if (proxy === null)
    throw new ProxyError(
      `${isPlain ? 'HTTP_PROXY' : 'HTTPS_PROXY'} must be the address of an HTTP proxy, like http://proxy.example:3128`,
    )
  return proxy
}

const matchesNoProxy = ({ protocol, hostname, port }: ProxyTarget, except: string): boolean => {
  const host = normalizeHost(hostname)
  const usedPort = port === '' ? (protocol === 'http:' ? '80' : '443') : port
  return except
    .split(/[\s,]+/)
    .filter((entry) => entry !== '')
    .some((entry) => {
      const [, name = entry, only = usedPort] = /^([^:]+|\[.+\]):(\d+)$/.exec(entry) ?? []
      return only === usedPort && entryMatchesHost(normalizeHost(name), host)
    })
}

const normalizeHost = (name: string): string =>
  name
    .toLowerCase()
    .replace(/^\[|\]$/g, '')
    .replace(/\.$/, '')

/**
 * A NO_PROXY entry is `*`, a CIDR, an address, or a domain including its subdomains (also written
 * `.example.com`).
 */
const entryMatchesHost = (entry: string, host: string): boolean => {
  if (entry === '*') return true
  const address = parseAddress(host)
  if (address === null) {
    const domain = entry.replace(/^\*?\.+/, '')
    return host === domain || host.endsWith(`.${domain}`)
  }
  const network = parseCidr(entry.includes('/') ? entry : `${entry}/${address.family === 4 ? '32' : '128'}`)
  return network !== null && cidrContains(network, host)
}
