import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { connectToSshd } from './relay-target.ts'

it.each([
  ['nobody', /^SSH-2.0 127\.0\.0\.1$/],
  ['127.0.0.1', /^SSH-2.0 127\.0\.[1-9]/],
])('a relayed login gets its greeting from an sshd that penalises %s', async (penalised, greeting) => {
  const sshd = createServer((client) => {
    const from = String(client.remoteAddress)
    client.end(from === penalised ? 'Not allowed at this time\r\n' : `SSH-2.0 ${from}`)
  })
  await once(sshd.listen(0, '127.0.0.1'), 'listening')
  const socket = await connectToSshd((sshd.address() as AddressInfo).port)
  expect(await text(socket).finally(() => sshd.close())).toMatch(greeting)
})
