import { expect, it } from 'vitest'
import { API_ROLES, canGrantRole } from './roles.ts'

it("an API role can't create tokens for a more privileged role", () => {
  expect(
    Object.fromEntries(
      API_ROLES.map((role) => [role, API_ROLES.filter((other) => canGrantRole(role, other))]),
    ),
  ).toEqual({
    viewer: ['viewer', 'auditor'],
    auditor: ['viewer', 'auditor'],
    planner: ['viewer', 'auditor', 'planner'],
    operator: ['viewer', 'auditor', 'planner', 'operator'],
    admin: ['viewer', 'auditor', 'planner', 'operator', 'admin'],
  })
})
