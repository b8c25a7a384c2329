// Runs on a lab host and prints its etcd state, as the Drover agent reports it, as one line of JSON.
import { createRealHost, FACT_READERS } from '@drover/agent'

process.stdout.write(`${JSON.stringify(await FACT_READERS.etcd(createRealHost()))}\n`)
