import type { PortProbeRequest, RunResponse } from '@drover/protocol'
import type { Io } from '../io.ts'

const probeAndReport = async (
  io: Io,
  run: string,
  { id, host, ip, ports }: PortProbeRequest,
): Promise<void> => {
  const results = await Promise.all(
    ports.map(async (port) => ({ host, ip, port, ...(await io.dial({ ip, port })) })),
  )
  await io.client().call('run.dialled', { params: { id: run }, body: { id, results } })
}

/**
 * A run can ask the CLI to test a host's firewall by connecting to its ports. The returned function performs
 * each requested probe once and reports the results to the coordinator.
 */
export const createPortProber = (io: Io): ((run: RunResponse) => Promise<void>) => {
  const answered = new Set<string>()
  return async (run) => {
    const pending = run.dials.filter(({ id }) => !answered.has(id))
    for (const { id } of pending) answered.add(id)
    await Promise.all(pending.map((one) => probeAndReport(io, run.id, one)))
  }
}
