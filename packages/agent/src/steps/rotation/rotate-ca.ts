import { generateKeyPairSync } from 'node:crypto'
import { DroverError, K3S_LAYOUT } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath, joinPath } from '../../host/path.ts'
import { CA_FILE_STEMS } from '../restore/bootstrap-files.ts'
import { createCrossSignedCa } from './cross-signed-ca.ts'
import { runK3sCommand } from '../k3s/run-k3s-command.ts'

const TLS_DIR = absolutePath(K3S_LAYOUT.serverTls)
/**
 * Holds the new CAs' keys until the datastore has them. It is inside k3s's data directory, so that it is
 * removed with it.
 */
const STAGING_DIR = absolutePath(`${K3S_LAYOUT.data}/server/drover-next-ca`)

/** The key that signs service account tokens. It is written last, so it marks the staged CAs as complete. */
const SERVICE_KEY = 'service.key'

const readTlsFile = async (host: HostWriter, file: string): Promise<string> => {
  const text = await host.files.text(joinPath(TLS_DIR, ...file.split('/')))
  if (text === null) throw new DroverError('k3s.ca', `${TLS_DIR}/${file} is missing`)
  return text
}

/** Generates the new CAs. Those from an interrupted attempt are reused, because k3s may already have them. */
const stageNewCas = async (host: HostWriter, folder: ReturnType<typeof joinPath>): Promise<void> => {
  const tls = joinPath(folder, 'tls')
  if (await host.files.has(joinPath(tls, SERVICE_KEY))) return
  await host.files.removeTree(STAGING_DIR)
  await host.files.makeFolder(STAGING_DIR, 0o700)
  const now = Date.now()
  for (const ca of CA_FILE_STEMS) {
    const certificates = await readTlsFile(host, `${ca}.crt`)
    const keys = await readTlsFile(host, `${ca}.key`)
    const next = await createCrossSignedCa(
      { certificates, keys },
      `k3s-${ca.replace('/', '-').replace(/-ca$/, '')}`,
      now,
    )
    if (next === null)
      throw new DroverError(
        'k3s.ca',
        `${TLS_DIR}/${ca}.crt was signed by a root whose key isn't on this host`,
      )
    await host.files.write(joinPath(tls, ...`${ca}.crt`.split('/')), next.certificates, 0o600)
    await host.files.write(joinPath(tls, ...`${ca}.key`.split('/')), next.keys, 0o600)
  }
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const own = privateKey.export({ type: 'pkcs1', format: 'pem' }).toString()
  await host.files.write(joinPath(tls, SERVICE_KEY), own + (await readTlsFile(host, SERVICE_KEY)), 0o600)
}

/**
 * Makes a running k3s store new CAs in its datastore, from which each server loads them at its next start.
 * `to` is the CA generation, counted from the cluster's creation. Repeating it submits the same CAs.
 */
export const rotateCa = async (host: HostWriter, to: number): Promise<void> => {
  const folder = joinPath(STAGING_DIR, String(to))
  await stageNewCas(host, folder)
  await runK3sCommand(host, {
    unit: 'drover-k3s-ca',
    args: ['certificate', 'rotate-ca', `--path=${folder}`],
    fails: { code: 'k3s.ca', message: "k3s doesn't take the new CAs" },
  })
}

/**
 * Removes the staged CA keys once the datastore has them and the rotation is recorded, so that only one copy
 * remains.
 */
export const removeStagedCas = (host: HostWriter): Promise<void> => host.files.removeTree(STAGING_DIR)
