import { generateKeyPairSync } from 'node:crypto'
import { DroverError, K3S } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath, below } from '../../host/path.ts'
import { CAS } from './bootstrap-files.ts'
import { nextCa } from './next-ca.ts'
import { runK3s } from './run-k3s.ts'

const PRESENT = absolutePath(`${K3S.data}/server/tls`)
/**
 * Holds the new CAs' keys until the datastore has them. It is inside k3s's data directory, so that it is
 * removed with it.
 */
const NEXT = absolutePath(`${K3S.data}/server/drover-next-ca`)

/** The key that signs service account tokens. It is written last, so it marks the staged CAs as complete. */
const SERVICE_KEY = 'service.key'

const readPresent = async (host: HostWriter, file: string): Promise<string> => {
  const text = await host.files.text(below(PRESENT, ...file.split('/')))
  if (text === null) throw new DroverError('k3s.ca', `${PRESENT}/${file} is missing`)
  return text
}

/** Generates the new CAs. Those from an interrupted attempt are reused, because k3s may already have them. */
const makeNext = async (host: HostWriter, folder: ReturnType<typeof below>): Promise<void> => {
  const tls = below(folder, 'tls')
  if (await host.files.has(below(tls, SERVICE_KEY))) return
  await host.files.removeTree(NEXT)
  await host.files.makeFolder(NEXT, 0o700)
  const now = Date.now()
  for (const ca of CAS) {
    const [certificates, keys] = [await readPresent(host, `${ca}.crt`), await readPresent(host, `${ca}.key`)]
    const next = await nextCa({ certificates, keys }, `k3s-${ca.replace('/', '-').replace(/-ca$/, '')}`, now)
    if (next === null)
      throw new DroverError(
        'k3s.ca',
        `${PRESENT}/${ca}.crt was signed by a root whose key isn't on this host`,
      )
    await host.files.write(below(tls, ...`${ca}.crt`.split('/')), next.certificates, 0o600)
    await host.files.write(below(tls, ...`${ca}.key`.split('/')), next.keys, 0o600)
  }
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const own = privateKey.export({ type: 'pkcs1', format: 'pem' }).toString()
  await host.files.write(below(tls, SERVICE_KEY), own + (await readPresent(host, SERVICE_KEY)), 0o600)
}

/**
 * Makes a running k3s store new CAs in its datastore, from which each server loads them at its next start.
 * `to` is the CA generation, counted from the cluster's creation. Repeating it submits the same CAs.
 */
export const rotateCa = async (host: HostWriter, to: number): Promise<void> => {
  const folder = below(NEXT, String(to))
  await makeNext(host, folder)
  await runK3s(host, {
    unit: 'drover-k3s-ca',
    args: ['certificate', 'rotate-ca', `--path=${folder}`],
    fails: { code: 'k3s.ca', message: "k3s doesn't take the new CAs" },
  })
}

/**
 * Removes the staged CA keys once the datastore has them and the rotation is recorded, so that only one copy
 * remains.
 */
export const forgetNextCa = (host: HostWriter): Promise<void> => host.files.removeTree(NEXT)
