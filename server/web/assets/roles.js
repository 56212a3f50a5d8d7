// The fields that hold a stream's price, symbol and so on. The server finds them, and lists them by standard name.

// fieldFor returns the field with a role. Any other name stands for itself.
export const fieldFor = (facts, role) => (Object.hasOwn(facts?.roles ?? {}, role) ? facts.roles[role] : role);

// roleOf returns the standard name of a field that has a role, and otherwise its own.
export const roleOf = (facts, field) => Object.entries(facts.roles ?? {}).find(([, f]) => f === field)?.[0] ?? field;

// hasRole reports whether a stream has a field with a role or a name.
export const hasRole = (facts, role) => (facts.schema.fields ?? []).some((f) => f.name === fieldFor(facts, role));

// byRole returns a record that also has its values under the standard names.
export function byRole(facts, record) {
  const roles = ['px', 'qty', 'sym', 'side', 'account', 'order'].filter((role) => fieldFor(facts, role) in record);
  return { ...record, ...Object.fromEntries(roles.map((role) => [role, record[fieldFor(facts, role)]])) };
}
