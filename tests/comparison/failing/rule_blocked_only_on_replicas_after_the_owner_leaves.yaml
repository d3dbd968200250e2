{
  mode: "merge",
  hasTls: true,
  events: [
    { do: "join", site: "c", name: "pos-c", rule: 1 },
    { do: "join", site: "b" },
    { do: "join", site: "a", rule: 1 },
    { do: "edit", site: "a", port: 9900 },
    { do: "leave", site: "c" },
  ],
}
