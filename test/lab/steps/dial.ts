import type { ExecResult } from '../command.ts'
import { LAB_NODE_BINARY } from '../../kit/k3s-double/build.ts'
import type { Host } from '../host.ts'
import type { VantagePoint } from '../vantage.ts'

/**
 * The outcome of a TCP connection attempt. `refused` means a reset, and `filtered` means no response within
 * 1.2 s.
 */
export type DialResult = 'open' | 'refused' | 'filtered' | 'unreachable'

const DIAL = `const [ip, port] = process.argv.slice(1)
const socket = require('node:net').connect({ host: ip, port: Number(port) })
const end = (word) => { console.log(word); process.exit() }
setTimeout(() => end('filtered'), 1200)
socket.on('connect', () => end('open')).on('error', (error) => end(error.code === 'ECONNREFUSED' ? 'refused' : 'unreachable'))`

type Exec = (argv: readonly string[]) => Promise<ExecResult>

const dialBy = async (exec: Exec, node: string, at: readonly [string, number]): Promise<DialResult> => {
  const { stdout } = await exec([node, '-e', DIAL, at[0], String(at[1])])
  return stdout.trim() as DialResult
}

/** Opens a new TCP connection from a vantage point. */
export const dialFromVantage = (from: VantagePoint, ip: string, port: number): Promise<DialResult> =>
  dialBy((argv) => from.exec(argv), process.execPath, [ip, port])
/** Opens a new TCP connection from a lab host. */
export const dialFromHost = (from: Host, ip: string, port: number): Promise<DialResult> =>
  dialBy((argv) => from.exec(argv), LAB_NODE_BINARY, [ip, port])

/**
 * A Node.js script that listens on the ports given as arguments and greets each client. It has no single
 * quotes, so it can be quoted in a shell.
 */
export const TCP_LISTENER_SCRIPT = `for (const port of process.argv.slice(1)) require("node:net").createServer((socket) => socket.on("error", () => {}).write("hello")).listen(Number(port), "::")`
