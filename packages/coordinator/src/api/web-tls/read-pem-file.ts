import { readFile, stat } from 'node:fs/promises'
import { shellQuote } from '@drover/protocol'
import { decodeText } from '@drover/protocol/node'
import { errorCodeOf, WebTlsError } from './web-tls-error.ts'
import { fileErrorText } from '../../system/file-error-text.ts'

const MAX_BYTES = 262_144

/** Folders that the coordinator's systemd unit hides from it, with ProtectHome and PrivateTmp. */
export const HIDDEN_FROM_SERVICE = /^\/(?:home|root|run\/user|tmp|var\/tmp)\//

/** The advice for a file that the coordinator can't open. */
export const readableCopyFix = (path: string): string =>
  `copy it to where the service's user can read it, and use the copy: sudo install -D -o drover -m 600 -t /etc/drover-coordinator/tls ${shellQuote(path)}. In a container, mount its folder and make it readable for the container's user`

const unreadableFileError = (path: string, error: unknown): WebTlsError => {
  const reason = `can't read ${path}: ${fileErrorText(error)}`
  return errorCodeOf(error) === 'ENOENT'
    ? new WebTlsError(
        reason,
        "check the path, and where a link leads. The service can't see /home, /root and /tmp, and a container sees only the folders that you mount",
      )
    : new WebTlsError(reason, readableCopyFix(path))
}

const decodePem = (bytes: Uint8Array, path: string): string => {
  try {
    return decodeText(bytes, path)
  } catch {
    throw new WebTlsError(`${path} isn't UTF-8 text`, 'save it in PEM format, as UTF-8')
  }
}

/** Reads a certificate or key. Only regular files are opened, because a FIFO would block. */
export const readPemFile = async (path: string): Promise<string> => {
  const fail = (error: unknown): never => {
    throw unreadableFileError(path, error)
  }
  const stats = await stat(path).catch(fail)
  if (!stats.isFile() || stats.size > MAX_BYTES)
    throw new WebTlsError(`${path} isn't a PEM file`, 'name the file with the certificate chain or the key')
  // Editors and web pages change line ends and add spaces, which OpenSSL doesn't always accept.
  return decodePem(await readFile(path).catch(fail), path)
    .split(/[\r\n]+/)
    .map((line) => `${line.trim()}\n`)
    .filter((line) => line !== '\n')
    .join('')
}
