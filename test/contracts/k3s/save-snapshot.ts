import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Host } from '../../lab/host.ts'

const TLS = '/var/lib/rancher/k3s/server/tls/etcd'
const CHUNKS_FILE = '/root/pieces'

/**
 * Saves an etcd snapshot to a file on the host through the gRPC gateway. The gateway streams base64 chunks,
 * and the last chunk is the checksum of the rest.
 */
export const saveSnapshot = async (host: Host, to: string): Promise<Buffer> => {
  await host.must(
    `curl -sS --cacert ${TLS}/server-ca.crt --cert ${TLS}/client.crt --key ${TLS}/client.key -d '{}' -o ${CHUNKS_FILE} https://127.0.0.1:2382/v3/maintenance/snapshot`,
  )
  const lines = readFileSync(join(host.root, CHUNKS_FILE), 'utf8')
    .split('\n')
    .filter((line) => line !== '')
  const chunks = lines.map((line) =>
    Buffer.from((JSON.parse(line) as { result: { blob?: string } }).result.blob ?? '', 'base64'),
  )
  const bytes = Buffer.concat(chunks)
  writeFileSync(join(host.root, to), bytes, { mode: 0o600 })
  return bytes
}
