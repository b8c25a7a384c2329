// Opens streams to each host in its arguments, reads none of them, and keeps them until it is killed.
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from '../../packages/cli/src/client/client.ts'
import { readProfileFile } from '../../packages/cli/src/client/profile-file.ts'

const [profile = '', count = '', ...hosts] = process.argv.slice(2)
const client = createClient(readProfileFile(profile), { err: () => undefined, sleep })
for (const host of hosts)
  for (let opened = 0; opened < Number(count); opened += 1) await client.relay(host, 'ssh')
process.stdout.write('open\n')
await sleep(3_600_000)
