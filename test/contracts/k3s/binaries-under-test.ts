import { existsSync } from 'node:fs'
import { buildFakeK3s } from '../../kit/k3s-double/build.ts'
import type { K3sUnderTest } from './site.ts'

/** Builds the fake k3s into `folder` and returns it, plus the real k3s if `K3S_BIN` is set. */
export async function prepareK3sBinaries(
  folder: string,
  env: Readonly<Record<string, string | undefined>>,
): Promise<K3sUnderTest[]> {
  const built = await buildFakeK3s(`${folder}/k3s`, { version: 'v1.36.2+k3s1' })
  const standIn: K3sUnderTest = { kind: 'stand-in', binary: built.path, images: undefined }
  const real = env['K3S_BIN'] ?? ''
  if (real === '') return [standIn]
  if (!existsSync(real)) throw new Error(`K3S_BIN names ${real}, which is not there`)
  return [
    standIn,
    { kind: 'k3s', binary: real, images: env['K3S_IMAGES'] === '' ? undefined : env['K3S_IMAGES'] },
  ]
}
