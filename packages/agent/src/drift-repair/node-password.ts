import type { ReportedFacts } from '@drover/protocol'
import type { HostReader } from '../host/host.ts'
import { KUBELET_CERTIFICATE } from '../host/kube.ts'
import { HOST_PATHS } from '../host/read/k3s-markers.ts'
import { NODE_PASSWORD, NODE_PASSWORD_COPY, readNodePassword } from '../host/read/tokens.ts'
import type { DriftRepair } from './drift-repair.ts'

type Observation = { readonly fact: ReportedFacts['nodePassword']; readonly isUnsaved: boolean }

/** A server issues the kubelet's certificate, and k3s comes up, only after the password was accepted. */
const wasAccepted = async (host: HostReader): Promise<boolean> => {
  const [password, claim, ...proofs] = await Promise.all(
    [NODE_PASSWORD, HOST_PATHS.claim, KUBELET_CERTIFICATE, HOST_PATHS.wasActive].map((path) =>
      host.files.stat(path),
    ),
  )
  if (!password || !claim) return false
  return proofs.some((proof) => proof !== null && proof.modifiedMs >= password.modifiedMs)
}

/** Keeps Drover's copy of the node password current. Only an approved plan restores the password from it. */
export const nodePasswordDriftRepair: DriftRepair<'nodePassword', Observation, 'unsaved'> = {
  name: 'the copy of the node password',
  fact: 'nodePassword',
  createFactReader:
    (_host, { observe }) =>
    async () =>
      (await observe()).fact,
  observe: async (host) => {
    const fact = await readNodePassword(host)
    const isOutdated = fact === 'changed' || !(await host.files.has(NODE_PASSWORD_COPY))
    return { fact, isUnsaved: isOutdated && (await wasAccepted(host)) }
  },
  detect: ({ isUnsaved }) => (isUnsaved ? 'unsaved' : null),
  repair: async (host) => {
    const password = await host.files.text(NODE_PASSWORD)
    if (password !== null) await host.files.write(NODE_PASSWORD_COPY, password, 0o600)
  },
  logMessages: { unsaved: 'saved a copy of the node password' },
  isForbidden: async () => false,
  repairsDuringOrders: false,
}
