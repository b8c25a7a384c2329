// Entry point of the input benchmark. It runs in its own process, with the Node.js options from the
// coordinator's systemd unit.
import { measureSpecValidation } from './checks.ts'
import { measureEventLoopStalls } from './stalls.ts'

const stalls = await measureEventLoopStalls()
process.send?.([...measureSpecValidation(), ...stalls], () => process.exit(0))
