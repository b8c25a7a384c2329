import { type ProxySettings, proxySettingsFromEnv } from '@drover/protocol'

/**
 * The file that stores the proxy settings given at install time. Only root can read it, because proxy URLs
 * may contain credentials.
 */
export const PROXY_FILE = '/etc/drover/proxy.env'

const LINE = /^\s*(?:export\s+)?(\w+)\s*=\s*(.*?)\s*$/

/** Parses lines such as `HTTPS_PROXY=http://proxy.example:3128`, in systemd or shell syntax. */
export const parseProxyFile = (text: string): ProxySettings =>
  proxySettingsFromEnv(
    Object.fromEntries(
      text.split('\n').flatMap((line) => {
        const [, name, value = ''] = LINE.exec(line) ?? []
        return name === undefined ? [] : [[name, value.replace(/^(["'])(.*)\1$/, '$2')]]
      }),
    ),
  )
