// Standalone program that places an order every second. Each order's number is the Unix time in ms at which it
// began. It prints that number, and `ok` if the application acknowledged it. Usage: client.ts URL
const INTERVAL_MS = 1000
const TIMEOUT_MS = 5000

const order = async (number: string): Promise<void> => {
  const answer = await fetch(`${process.argv[2] ?? ''}?${number}`, {
    headers: { connection: 'close' },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
    .then((response) => response.text())
    .catch(() => '')
  process.stdout.write(`${number} ${answer.trim() === number ? 'ok' : 'failed'}\n`)
}

setInterval(() => void order(String(Date.now())), INTERVAL_MS)
