import { DroverError } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { joinPath } from '../../host/path.ts'
import { K3S_SERVER_FOLDER } from '../../host/read/datastore.ts'
import { readServerToken } from '../k3s/token-list.ts'
import { describeResponse, runEncryptionStage, type StageContext } from './encryption-keys.ts'

const CONFIG = joinPath(K3S_SERVER_FOLDER, 'cred', 'encryption-config.json')

/**
 * Stores an encryption config without a key in the datastore. k3s does that only while it has no such file,
 * so the file of an interrupted attempt is removed first.
 */
const storeEmptyConfig = async (host: HostWriter): Promise<void> => {
  const config = await host.files.text(CONFIG)
  if (config?.includes('"keys"') === true) return
  if (config !== null) await host.files.remove(CONFIG)
  const token = await readServerToken(host)
  const answer = await host.kube.changeShared({
    path: '/v1-k3s/encrypt/config',
    body: { enable: true },
    token,
  })
  if (answer?.status !== 200)
    throw new DroverError('k3s.keys', "k3s doesn't prepare the encryption of Secrets", {
      evidence: describeResponse(answer),
    })
}

/** Runs stage 1 or 2 of turning on the encryption of Secrets. The second adds a key and rewrites them all. */
export const advanceEncryption = (host: HostWriter, context: StageContext, to: number): Promise<void> =>
  to === 1
    ? storeEmptyConfig(host)
    : runEncryptionStage(host, context, { stage: 'rotate_keys', done: ['reencrypt_finished'] })
