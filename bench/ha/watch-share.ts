/**
 * Standalone program that polls the coordinator's open run four times a second. It prints `1` if the run is
 * waiting only on Drover itself: no step is running on any host, and there is no wait for k3s, etcd or a
 * Node. Otherwise it prints `0`. Usage: watch-share.ts PROFILE
 */
import { readFileSync } from 'node:fs'
import { request } from 'node:https'
import { RunResponseSchema } from '@drover/protocol'
import * as z from 'zod'

const ACTIVE_ORDER_STATES = new Set(['received', 'checking', 'applying', 'verifying', 'undoing'])
const EXTERNAL_WAIT_PATTERN = /^(?:api|node|member|quorum|offline)@/

const profile = z
  .object({ url: z.string(), token: z.string() })
  .parse(JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8')))

const printSample = (text: string): void => {
  const [run] = z.array(RunResponseSchema).parse(JSON.parse(text))
  if (run === undefined || run.endedAt !== null) return
  const isAtWork =
    run.orders.some(({ state }) => ACTIVE_ORDER_STATES.has(state)) ||
    run.waits.some(({ key }) => EXTERNAL_WAIT_PATTERN.test(key))
  process.stdout.write(isAtWork ? '0\n' : '1\n')
}

setInterval(() => {
  const req = request(
    `${profile.url}/api/v1/runs`,
    { rejectUnauthorized: false, headers: { authorization: `Bearer ${profile.token}` } },
    (response) => {
      let text = ''
      response.setEncoding('utf8').on('data', (part: string) => (text += part))
      response.on('end', () => {
        if (response.statusCode === 200) printSample(text)
      })
    },
  )
  req.on('error', () => undefined)
  req.end()
}, 250)
