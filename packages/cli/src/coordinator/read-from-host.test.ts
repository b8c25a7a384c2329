import { createHash } from 'node:crypto'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { createFolderHost, createTestSession } from '@drover/test/kit/cli/folder-host.ts'
import { expect, it, onTestFinished, vi } from 'vitest'
import { downloadFromHost, queryHost } from './read-from-host.ts'

const DATA = Buffer.from([0, 10, 128, 200, 255])
const FILE = {
  title: 'a file',
  path: '/var/lib/file',
  bytes: DATA.length,
  sha256: createHash('sha256').update(DATA).digest('hex'),
}

const useFakeTimeouts = (): void => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
}

it("downloads binary data, also after a banner of the login's shell", async () => {
  const host = createFolderHost('two', { [FILE.path]: DATA })
  const chatty: typeof host = {
    ...host,
    root: { run: (script, interact) => host.root.run(`echo Welcome; ${script}`, interact) },
  }
  expect(await downloadFromHost(createTestSession(createFakeIo()), chatty, FILE)).toEqual({ data: DATA })
})

it('gives up a download that stalls', async () => {
  useFakeTimeouts()
  const host = createFolderHost('two', {
    [FILE.path]: DATA,
    '/usr/local/bin/cat': '#!/bin/sh\nexec tail -f /dev/null',
  })
  const download = downloadFromHost(createTestSession(createFakeIo()), host, FILE)
  await vi.runAllTimersAsync()
  expect(await download).toEqual({ problem: 'arrives too slowly' })
})

it("gives up a query that doesn't end, and names the host", async () => {
  useFakeTimeouts()
  const io = createFakeIo()
  const answer = queryHost(createTestSession(io), createFolderHost('two', {}), 'exec tail -f /dev/null')
  await vi.runAllTimersAsync()
  expect(await answer).toBe('')
  expect(io.said.out).toContain("two doesn't finish its answer")
})
