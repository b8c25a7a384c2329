import type { DialShown, RunShown } from '@drover/protocol'
import type { Io } from './io.ts'

const answer = async (io: Io, run: string, { id, host, ip, ports }: DialShown): Promise<void> => {
  const results = await Promise.all(
    ports.map(async (port) => ({ host, ip, port, ...(await io.dial({ ip, port })) })),
  )
  await io.client().call('run.dialled', { params: { id: run }, body: { id, results } })
}

/**
 * Returns a function that runs the port probes a run requests from the CLI, each one once, and reports the
 * results to the coordinator.
 */
export const createWitness = (io: Io): ((run: RunShown) => Promise<void>) => {
  const answered = new Set<string>()
  return async (run) => {
    const open = run.dials.filter(({ id }) => !answered.has(id))
    for (const { id } of open) answered.add(id)
    await Promise.all(open.map((one) => answer(io, run.id, one)))
  }
}
