import type { TLSSocket } from 'node:tls'
import { readFileSync } from 'node:fs'
import { DroverError, type ProxySettings } from '@drover/protocol'
import { openPinnedSocket, PermanentDownloadError, TLS_PROXY_ADVICE } from '@drover/protocol/node'
import { parseProxyFile, PROXY_FILE } from '../../core/linux/proxy-file.ts'
import { errnoOf } from './errno.ts'

/**
 * Reads the proxy settings of the host under `root`. They are read on every call, so a change needs no
 * restart.
 */
export const readHostProxies = (root = ''): ProxySettings => {
  try {
    return parseProxyFile(readFileSync(`${root}${PROXY_FILE}`, 'utf8'))
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return parseProxyFile('')
    throw error
  }
}

/**
 * Opens a TLS connection to the coordinator for a download or upload, through the proxy of the host under
 * `root` if one applies. `pin` has no `sha256//` prefix.
 */
export const connectPinned = async (url: URL, pin: string, root = ''): Promise<TLSSocket> => {
  const result = await openPinnedSocket({
    url,
    pin: `sha256//${pin}`,
    timeoutMs: 20_000,
    signal: new AbortController().signal,
    proxies: readHostProxies(root),
  })
  if (result.ok) return result.socket
  if (result.code === 'pin-mismatch')
    throw new PermanentDownloadError(`${url.host}: its key doesn't match the pin. ${TLS_PROXY_ADVICE}`)
  const reason = result.code === 'timeout' ? 'no answer within 20 s' : result.detail
  throw new DroverError('binary.origin', result.isProxyError ? reason : `${url.host}: ${reason}`)
}
