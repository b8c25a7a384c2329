import { type Role, k3sUnitOf } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { HOST_PATHS, readK3sStartRecord } from '../../host/read/k3s-markers.ts'
import { runK3sCommand } from '../k3s/run-k3s-command.ts'

/**
 * Services are listed explicitly, because k3s mistakes an agent that used to be a server for a server. Each
 * needs its own flag, as k3s doesn't split lists.
 */
const AGENT_SERVICE_FLAGS = ['kubelet', 'kube-proxy', 'k3s-controller'].flatMap((service) => [
  '--service',
  service,
])

/** True if k3s's certificates predate the requested revision. False if k3s has never run. */
export const needsCertificateRenewal = async (host: HostReader, wanted = 0): Promise<boolean> => {
  const started = await readK3sStartRecord(host)
  return (
    started !== null && (started.certificates ?? 0) < wanted && (await host.files.has(HOST_PATHS.wasActive))
  )
}

/**
 * Stops k3s and runs `k3s certificate rotate`, so that it issues new certificates and keys at its next start.
 * The CAs stay. Safe to repeat.
 */
export const renewCertificates = async (
  host: HostWriter,
  role: Role,
  reportProgress: (detail: string) => void,
): Promise<void> => {
  reportProgress('stopping k3s for new certificates')
  await host.units.stop(k3sUnitOf(role))
  await runK3sCommand(host, {
    unit: 'drover-k3s-certificates',
    args: ['certificate', 'rotate', ...(role === 'agent' ? AGENT_SERVICE_FLAGS : [])],
    fails: { code: 'step.tool', message: "k3s couldn't move its old certificates away" },
  })
}
