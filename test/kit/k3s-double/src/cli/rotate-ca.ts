import { sendRequest } from '../agent/client.ts'
import { parseToken } from '../config/token.ts'
import { BOOTSTRAP_FILES } from '../datastore/bootstrap.ts'
import { readText } from '../files.ts'
import { FatalError } from '../log.ts'
import type { K3sPaths } from '../paths.ts'

/**
 * Implements `k3s certificate rotate-ca --path=DIR`, which makes the local server store the CAs from that
 * directory.
 */
export async function rotateCa(
  options: readonly string[],
  { paths, out }: { readonly paths: K3sPaths; readonly out: (text: string) => void },
): Promise<number> {
  const path = options.find((word) => word.startsWith('--path='))?.slice('--path='.length) ?? ''
  const files = BOOTSTRAP_FILES.map((name) => [
    name,
    readText(`${path}/tls/${name}`) ?? readText(`${paths.tls}/${name}`) ?? '',
  ])
  const { secret } = parseToken((readText(`${paths.server}/token`) ?? '').trim())
  const { status, body } = await sendRequest(
    { url: 'https://127.0.0.1:6443', basic: `server:${secret}` },
    { method: 'PUT', path: '/v1-k3s/cert/cacerts', body: JSON.stringify(Object.fromEntries(files)) },
  )
  if (status !== 204) throw new FatalError(`see server log for details: ${String(status)} ${body}`)
  out('certificates saved to datastore\n')
  return 0
}
