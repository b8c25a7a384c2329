import { readFileSync } from 'node:fs'
import type { Proxies } from '@drover/protocol'
import { PROXY_FILE, readProxyFile } from '../../core/proxy-file.ts'
import { errnoOf } from './errno.ts'

/**
 * Reads the proxy settings of the host under `root`. They are read on every call, so a change needs no
 * restart.
 */
export const hostProxies = (root = ''): Proxies => {
  try {
    return readProxyFile(readFileSync(`${root}${PROXY_FILE}`, 'utf8'))
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return readProxyFile('')
    throw error
  }
}
