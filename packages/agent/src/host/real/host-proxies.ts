import { readFileSync } from 'node:fs'
import type { ProxySettings } from '@drover/protocol'
import { PROXY_FILE, parseProxyFile } from '../../core/proxy-file.ts'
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
