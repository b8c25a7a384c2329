import { type Role, unitOf } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { AT, readStarted } from '../../host/read/k3s-marks.ts'
import { runK3s } from './run-k3s.ts'

/**
 * Services are listed explicitly, because k3s mistakes an agent that used to be a server for a server. Each
 * needs its own flag, as k3s doesn't split lists.
 */
const OF_AGENT = ['kubelet', 'kube-proxy', 'k3s-controller'].flatMap((service) => ['--service', service])

/** True if k3s's certificates predate the requested revision. False if k3s has never run. */
export const hasOldCertificates = async (host: HostReader, wanted = 0): Promise<boolean> => {
  const started = await readStarted(host)
  return started !== null && (started.certificates ?? 0) < wanted && (await host.files.has(AT.wasActive))
}

/**
 * Stops k3s and runs `k3s certificate rotate`, so that it issues new certificates and keys at its next start.
 * The CAs stay. Safe to repeat.
 */
export const renewCertificates = async (
  host: HostWriter,
  role: Role,
  say: (detail: string) => void,
): Promise<void> => {
  say('stopping k3s for new certificates')
  await host.units.stop(unitOf(role))
  await runK3s(host, {
    unit: 'drover-k3s-certificates',
    args: ['certificate', 'rotate', ...(role === 'agent' ? OF_AGENT : [])],
    fails: { code: 'step.tool', message: "k3s couldn't set its certificates aside" },
  })
}
