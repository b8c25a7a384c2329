/**
 * Standalone program that polls web servers every 100 ms and prints the Unix time in ms of each response.
 * Usage: ask-web.ts HOST:PORT…
 */
import { connect } from 'node:net'

const INTERVAL_MS = 100
const TIMEOUT_MS = 5000

const request = (address: string): void => {
  const [host = '', port = ''] = address.split(':')
  const socket = connect({ host, port: Number(port), timeout: TIMEOUT_MS }, () =>
    socket.write('GET / HTTP/1.0\r\n\r\n'),
  )
  socket.once('data', () => {
    process.stdout.write(`${String(Date.now())}\n`)
    socket.destroy()
  })
  socket.on('timeout', () => socket.destroy())
  socket.on('error', () => undefined) // Ignore errors: a failed request prints nothing, so it counts toward the measured outage.
}

setInterval(() => {
  for (const address of process.argv.slice(2)) request(address)
}, INTERVAL_MS)
