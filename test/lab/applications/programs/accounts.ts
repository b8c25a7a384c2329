// The application `accounts`. It keeps one connection to PostgreSQL, and migrates and seeds whenever it connects.
import { setTimeout as delay } from 'node:timers/promises'
import { Client } from 'pg'
import { serve } from './serve.ts'

const RETRY_MS = 1000
const TIMEOUT_MS = 5000
const MIGRATION = `select pg_advisory_xact_lock(1);
  create table if not exists users (id serial primary key, name text not null unique, profile text not null);
  insert into users (name, profile) values ('admin', 'the first user') on conflict do nothing`

const connect = async (): Promise<Client> => {
  for (; ; await delay(RETRY_MS)) {
    const client = new Client({ connectionTimeoutMillis: TIMEOUT_MS, query_timeout: TIMEOUT_MS })
    client.on('error', (error) => console.error(error.message))
    try {
      await client.connect()
      await client.query(MIGRATION)
      return client
    } catch (error) {
      console.error(`no database: ${String(error)}`)
      void client.end()
    }
  }
}

const database = { client: await connect() }

/** A dead host closes no connection, so only a query notices. */
const keepConnected = async (): Promise<void> => {
  for (; ; await delay(RETRY_MS))
    await database.client.query('select 1').catch(async () => {
      void database.client.end()
      database.client = await connect()
    })
}

void keepConnected()
serve({
  users: {
    put: (name, profile) =>
      database.client.query('insert into users (name, profile) values ($1, $2)', [name, profile]),
    list: async () => {
      const { rows } = await database.client.query<{ name: string; profile: string }>('table users')
      return Object.fromEntries(rows.map(({ name, profile }) => [name, profile]))
    },
  },
})
