/**
 * Standalone program that polls web servers every 100 ms and prints the Unix time in ms of each response.
 * Usage: ask-web.ts HOST:PORT…
 */
import { connect } from 'node:net'

const EVERY = 100
const PATIENCE = 5000

const ask = (place: string): void => {
  const [host = '', port = ''] = place.split(':')
  const socket = connect({ host, port: Number(port), timeout: PATIENCE }, () =>
    socket.write('GET / HTTP/1.0\r\n\r\n'),
  )
  socket.once('data', () => {
    process.stdout.write(`${String(Date.now())}\n`)
    socket.destroy()
  })
  socket.on('timeout', () => socket.destroy())
  socket.on('error', () => undefined) // a failure shows up as a missing response
}

setInterval(() => {
  for (const place of process.argv.slice(2)) ask(place)
}, EVERY)
