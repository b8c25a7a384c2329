import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import type { Host } from '../host.ts'
import type { Lab } from '../lab.ts'
import { until } from '../until.ts'
import type { Laptop } from './laptop.ts'
import type { QuickStart } from './quick-start.ts'

/** Answers every request with 200, as healthchecks.io does, and prints its method, path and body as a line. */
const RECORDER = `require('node:http').createServer(async (request, response) => {
  console.log(request.method, request.url, await require('node:stream/consumers').text(request)); response.end('OK') }).listen(9000)`

/** Starts a web server on the lab's admin machine. `requests` returns the lines that match. */
export const startRequestRecorder = (lab: Lab, onRequest?: (line: string) => void) => {
  const received: string[] = []
  const { stdout } = lab.spawnAdmin([process.execPath, '-e', RECORDER])
  if (stdout !== null)
    createInterface({ input: stdout }).on('line', (line) => {
      received.push(line)
      onRequest?.(line)
    })
  return {
    url: `http://${lab.admin.address}:9000`,
    requests: (pattern: RegExp): readonly string[] => received.filter((line) => pattern.test(line)),
  }
}

/** Waits until every condition is True. */
export const waitUntilWorking = ({ type }: QuickStart): Promise<true> => {
  const faults = async (): Promise<string> =>
    (await type('drover get conditions'))
      .split('\n')
      .filter((line) => / (?:False|Unknown) /.test(line))
      .join('\n')
  return until('a healthy cluster', async () => (await faults()) === '' || null, {
    limitMs: 300_000,
    everyMs: 5000,
    saw: faults,
  })
}

/** Ends the laptop's forwarders, whose process IDs are in their leases. */
export const stopForwarders = async ({ must }: Laptop): Promise<void> => {
  await must(`for lease in .config/drover/known/*/clusters/*/*.lease; do
  read -r pid rest 2>/dev/null <"$lease" && kill "$pid" || continue
  while [ -e "$lease" ]; do sleep 0.1; done
done`)
}

/** Makes the forwarder use this server, by starting it while the others can't be reached directly. */
export const moveForwarderTo = async (
  laptop: Laptop,
  server: Host,
  others: readonly Host[],
): Promise<void> => {
  await stopForwarders(laptop)
  await laptop.block(`ip daddr { ${others.map(({ address }) => address).join(', ')} }`)
  await until(
    `kubectl through ${server.name}`,
    async () => (await laptop.sh('kubectl get nodes')).code === 0 || null,
  )
  await laptop.block()
}

export type CommandLoop = { readonly successes: () => readonly number[]; readonly stop: () => Promise<void> }

/** Runs a command again and again, and records when it succeeds. */
export const startCommandLoop = ({ sh }: Laptop, command: string): CommandLoop => {
  const successes: number[] = []
  const state = { isStopped: false }
  const run = async (): Promise<void> => {
    for (; !state.isStopped; await delay(200))
      if ((await sh(command)).code === 0) successes.push(performance.now())
  }
  const ended = run()
  return {
    successes: () => successes,
    stop: () => {
      state.isStopped = true
      return ended
    },
  }
}
