// API client for the history benchmark. It runs in its own process, as the `drover` CLI does.
import { Agent, request } from 'node:https'
import type { Asked, Times } from './messages.ts'

const agent = new Agent({ keepAlive: true })

const ask = ({ place, path }: Asked): Promise<number> =>
  new Promise((resolve, reject) => {
    const began = performance.now()
    const headers = { authorization: `Bearer ${place.api}` }
    const asked = request(`${place.url}${path}`, { agent, headers, rejectUnauthorized: false }, (answer) => {
      if (answer.statusCode !== 200) reject(new Error(`${path}: ${String(answer.statusCode)}`))
      answer.resume().once('end', () => resolve(performance.now() - began))
    })
    asked.once('error', reject).end()
  })

const measure = async (asked: Asked): Promise<void> => {
  const ms: number[] = []
  for (let time = 0; time < asked.times; time += 1) ms.push(await ask(asked))
  const times: Times = { ms: ms.toSorted((a, b) => a - b) }
  process.send?.(times)
}

process.on('message', (asked: Asked) => {
  measure(asked).catch((error: unknown) => {
    throw error
  })
})
