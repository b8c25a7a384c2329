// A task for the peer at the other end of the benchmark's veth pair. The peer reads tasks from stdin,
// connects or sends to the target, and prints the timings.
import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import { createInterface } from 'node:readline'

type Task = {
  readonly kind: 'connect' | 'round-trip' | 'flood'
  readonly ip: string
  readonly port: number
  readonly times: number
}

const connectOnce = ({ ip, port }: Task): Promise<void> =>
  new Promise((resolve, reject) => {
    const socket = connect({ host: ip, port, noDelay: true })
    socket.once('error', reject).once('connect', () => {
      socket.resetAndDestroy()
      resolve()
    })
  })

const medianUs = async (times: number, once: () => Promise<void>): Promise<number> => {
  const took: number[] = []
  for (let round = 0; round < times; round += 1) {
    const startedAt = performance.now()
    await once()
    took.push((performance.now() - startedAt) * 1000)
  }
  return took.toSorted((a, b) => a - b)[Math.floor(times / 2)] ?? Number.NaN
}

const roundTrips = async ({ ip, port, times }: Task): Promise<number> => {
  const socket = createSocket('udp4')
  await new Promise<void>((resolve) => {
    socket.connect(port, ip, resolve)
  })
  const once = (): Promise<void> =>
    new Promise((resolve) => {
      socket.once('message', () => resolve())
      socket.send('x')
    })
  const median = await medianUs(times, once)
  socket.close()
  return median
}

/**
 * Measures microseconds per datagram. A datagram passes the receiver's firewall rules before the send call
 * returns, so the sender's time includes them.
 */
const flood = async ({ ip, port, times }: Task): Promise<number> => {
  const socket = createSocket('udp4')
  await new Promise<void>((resolve) => {
    socket.connect(port, ip, resolve)
  })
  const startedAt = performance.now()
  for (let sent = 1; sent < times; sent += 1) socket.send('x')
  await new Promise((resolve) => socket.send('x', resolve))
  socket.close()
  return ((performance.now() - startedAt) * 1000) / times
}

const MEASURE = {
  connect: (task: Task) => medianUs(task.times, () => connectOnce(task)),
  'round-trip': roundTrips,
  flood,
} as const

/** Retries until the target is reachable, because a new link can take a moment to come up. */
const untilReached = async (task: Task): Promise<void> => {
  for (let tries = 0; tries < 100; tries += 1)
    if (
      await connectOnce(task).then(
        () => true,
        () => false,
      )
    )
      return
}

for await (const line of createInterface({ input: process.stdin })) {
  const task = JSON.parse(line) as Task
  if (task.kind === 'connect') await untilReached(task)
  const us = await MEASURE[task.kind](task)
  process.stdout.write(`${JSON.stringify(us)}\n`)
}
