import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import { connectLocally, isPenalised } from './relay-target.ts'

it.each([
  ['SSH-2.0-OpenSSH_10.0\r\n', false],
  ['Not allowed at this time\r\n', true],
])('the greeting %j is a penalty: %s, and stays unread', async (greeting, expected) => {
  const sshd = createServer((client) => client.end(greeting))
  await once(sshd.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void sshd.close())
  const socket = (await connectLocally((sshd.address() as AddressInfo).port)) as Socket
  expect([await isPenalised(socket), await text(socket)]).toEqual([expected, greeting])
})
