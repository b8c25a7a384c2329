import type { TLSSocket } from 'node:tls'
import { DroverError } from '@drover/protocol'
import { openPinnedSocket } from '@drover/protocol/node'
import { readHostProxies } from './host-proxies.ts'
import { PermanentDownloadError } from './download-errors.ts'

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
    throw new PermanentDownloadError(`${url.host}: its key doesn't match the pin`)
  const reason = result.code === 'timeout' ? 'no answer within 20 s' : result.detail
  throw new DroverError('binary.origin', result.isProxyError ? reason : `${url.host}: ${reason}`)
}
