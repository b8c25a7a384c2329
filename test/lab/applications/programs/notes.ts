// The application `notes`, which has SQLite and its uploads in one folder.
import { DatabaseSync } from 'node:sqlite'
import { openFolderStore } from './folder-store.ts'
import { serve } from './serve.ts'

const database = new DatabaseSync('/data/notes.db')
database.exec(
  'pragma journal_mode = wal; create table if not exists notes (title text primary key, body text)',
)

serve({
  notes: {
    put: (title, body) => database.prepare('insert into notes values (?, ?)').run(title, body),
    list: () => {
      const rows = database.prepare('select title, body from notes').all()
      return Object.fromEntries(rows.map(({ title, body }) => [String(title), body]))
    },
  },
  uploads: openFolderStore('/data/uploads'),
})
