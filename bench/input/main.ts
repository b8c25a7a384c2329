// Entry point of the input benchmark. It runs in its own process, with the Node.js options from the
// coordinator's systemd unit.
import { measureChecks } from './checks.ts'
import { measureStalls } from './stalls.ts'

const stalls = await measureStalls()
process.send?.([...measureChecks(), ...stalls], () => process.exit(0))
