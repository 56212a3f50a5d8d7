/** The client for Ledger servers and clusters. Start with {@link com.example.ledger.Ledger}. */
module com.example.ledger {
    exports com.example.ledger;
}
