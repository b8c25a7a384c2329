import { openDroverLab } from '../lab/drover/drover-lab.ts'
import type { Host } from '../lab/host.ts'
import type { DemoAct, DemoContext } from './demo-context.ts'
import { print } from './print.ts'

type Chapter = (stage: DemoContext) => Promise<void>

/** Returns `count` host names, numbered from `first`. */
const namesFrom = (first: number, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `node-${String(first + at)}`)

const nonEmpty = (hosts: readonly Host[]): readonly [Host, ...Host[]] => {
  const [first, ...others] = hosts
  if (first === undefined) throw new Error('a story needs at least one server and one worker')
  return [first, ...others]
}

/** Returns an act that runs chapters on bare hosts, with the coordinator on the lab's admin machine. */
export const clusterAct =
  (size: { readonly servers: number; readonly workers: number }, chapters: readonly Chapter[]): DemoAct =>
  async ({ k3s, clock }) => {
    const servers = namesFrom(1, size.servers)
    const workers = namesFrom(1 + size.servers, size.workers)
    const drover = await clock.time('lab and coordinator up', () =>
      openDroverLab({ name: 'demo', hosts: [...servers, ...workers], isReal: k3s.isReal, say: print }),
    )
    const hosts = (names: readonly string[]): readonly [Host, ...Host[]] =>
      nonEmpty(names.map((name) => drover.lab.host(name)))
    return {
      close: drover.close,
      keep: () => ({ lab: drover.lab.name, command: drover.keep() }),
      play: async () => {
        const stage = { drover, k3s, clock, servers: hosts(servers), workers: hosts(workers) }
        for (const chapter of chapters) await chapter(stage)
      },
    }
  }
