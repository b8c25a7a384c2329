import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import { connectToSshd } from './relay-target.ts'

it.each([
  ['nobody', '', /^SSH-2.0 127\.0\.0\.1$/],
  ['127.0.0.1', '# Match Address 127.0.0.1', /^SSH-2.0 127\.0\.[1-9]/],
  ['127.0.0.1', 'Match Address 127.0.0.0/8', /^SSH-2.0 127\.0\.[1-9]/],
  ['127.0.0.1', 'Match User root Address ::1,127.0.0.1', /^Not allowed/],
  ['127.0.0.1', 'DenyUsers root@localhost', /^Not allowed/],
])('an sshd that penalises %s and has the rule "%s" answers %s', async (penalised, rule, greeting) => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-sshd-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'sshd_config'), `Include ${folder}/*.conf\n`)
  writeFileSync(join(folder, 'own.conf'), rule)
  const sshd = createServer((client) => {
    const from = String(client.remoteAddress)
    client.end(from === penalised ? 'Not allowed at this time\r\n' : `SSH-2.0 ${from}`)
  })
  await once(sshd.listen(0, '127.0.0.1'), 'listening')
  const socket = await connectToSshd((sshd.address() as AddressInfo).port, folder)
  expect(await text(socket).finally(() => sshd.close())).toMatch(greeting)
})
