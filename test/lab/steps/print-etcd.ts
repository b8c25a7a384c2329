// Runs on a lab host and prints its `etcd` fact as one line of JSON.
import { createRealHost, FACT_READERS } from '@drover/agent'

process.stdout.write(`${JSON.stringify(await FACT_READERS.etcd(createRealHost()))}\n`)
