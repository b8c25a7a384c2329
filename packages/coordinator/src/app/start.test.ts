import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { createMemoryLog } from '@drover/test/kit/coordinator/memory-log.ts'
import { enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { openRawSocket } from '@drover/test/kit/wire/raw-socket.ts'
import { rmSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { dataDirAt } from '../system/data-dir.ts'
import { start } from './start.ts'

it.each([
  ['127.0.0.1', 12],
  ['10.0.0.11', 8],
])(
  'after a restart with a host enrolled from %s, %i of 12 handshakes from loopback may begin',
  async (ip, allowed) => {
    const before = await startTestCoordinator()
    const { root } = before
    await enrolHost(before, makeScriptedHost({ name: 'node-1', ip, labels: {} }))
    await before.stop()
    const { port, stop } = await start({
      dataDir: dataDirAt(root),
      assetsFolder: root,
      version: '0.1.0',
      log: createMemoryLog().log,
      listen: (app) => app.listen({ host: '127.0.0.1', port: 0 }),
    })
    const sockets = await Promise.all(Array.from({ length: 12 }, () => openRawSocket(port)))
    onTestFinished(async () => {
      for (const { socket } of sockets) socket.destroy()
      await stop()
      rmSync(root, { recursive: true, force: true })
    })
    const answers = await Promise.all(sockets.map(({ answer }) => answer))
    expect(answers.filter(({ status }) => status === 101)).toHaveLength(allowed)
  },
)
