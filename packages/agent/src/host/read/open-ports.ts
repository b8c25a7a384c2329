import { parseProcSockets } from '../../core/parse/linux/proc-sockets.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

const PROC = ['/proc/net/tcp', '/proc/net/tcp6'].map((path) => absolutePath(path))

/** Returns the TCP ports that are listening on the host. */
export const readOpenPorts = async (host: HostReader): Promise<ReadonlySet<number>> => {
  const texts = await Promise.all(PROC.map((path) => host.files.text(path)))
  return new Set(texts.flatMap((text) => parseProcSockets('tcp', text ?? '')).map((socket) => socket.port))
}
