// Runs in one of a lab's network namespaces and forwards every connection on a Unix socket to an address
// there.
// Usage: node tunnel-far-end.ts SOCKET ADDRESS PORT
import { connect, createServer } from 'node:net'
import { pipeSockets } from './pipe-sockets.ts'

const [socket = '', address = '', port = ''] = process.argv.slice(2)
const server = createServer({ allowHalfOpen: true }, (near) => {
  pipeSockets(near, connect({ host: address, port: Number(port), allowHalfOpen: true }))
})
server.listen(socket, () => process.stdout.write('listening\n'))
